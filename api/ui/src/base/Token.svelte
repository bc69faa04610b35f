<script>
  import { client } from './client.svelte.js';
  import Logo from './Logo.svelte';
  import { signIn } from './me.svelte.js';

  let token = $state('');
  // The host of the provider at which people sign in, if there is one.
  let provider = $state('');

  $effect(() => {
    client.get('signin/provider').then(
      (options) => (provider = options.provider ? new URL(options.provider).host : ''),
      () => {}, // the form is enough
    );
  });

  function use(event) {
    event.preventDefault();
    client.useToken(token.trim());
  }
</script>

<form onsubmit={use}>
  <Logo size={40} />
  {#if provider}
    <h1>Sign in</h1>
    <button type="button" class="main" onclick={signIn}>Sign in with {provider}</button>
    <h2>{client.token ? 'This token is not valid' : 'Or enter an access token'}</h2>
  {:else}
    <h1>{client.token ? 'This token is not valid' : 'Enter your access token'}</h1>
  {/if}
  <p class="soft">
    The admin token is in the first server's data directory. Your browser forgets it when you close this tab.
  </p>
  <div>
    <!-- svelte-ignore a11y_autofocus -->
    <input type="password" aria-label="Token" bind:value={token} autocomplete="off" required autofocus={!provider} />
    <button class:main={!provider}>Open</button>
  </div>
</form>

<style>
  form {
    display: grid;
    gap: var(--gap-3);
    max-width: 420px;
    margin: 0 auto;
    padding: 14vh var(--gap-4) 0;
  }
  h2 {
    margin-top: var(--gap-4);
    font-size: var(--text);
  }
  div {
    display: flex;
    gap: var(--gap-2);
    margin-top: var(--gap-2);
  }
  input {
    flex: 1;
    min-width: 0;
  }
</style>
