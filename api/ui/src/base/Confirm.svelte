<script>
  import Command from './Command.svelte';
  import { confirmation } from './confirm.svelte.js';
  import Dialog from './Dialog.svelte';
  import Skeleton from './Skeleton.svelte';

  // The last question stays while the dialog closes.
  let shown = $state.raw();
  $effect(() => {
    if (confirmation.asked) shown = confirmation.asked;
  });

  function agree(event) {
    event.preventDefault();
    confirmation.agree();
  }
</script>

<Dialog open={Boolean(confirmation.asked)} title={shown?.title} text={shown?.text} onclose={() => confirmation.close()}>
  <form class="dialog-form" onsubmit={agree}>
    {#if shown?.preview}
      {#if confirmation.preview}
        <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
        <ul tabindex="0">
          {#each confirmation.preview as line, i (i)}<li>{line}</li>{/each}
        </ul>
      {:else if !confirmation.fault}
        <Skeleton rows={3} />
      {/if}
    {/if}
    {#each shown?.choices ?? [] as choice (choice)}
      <label class="choice">
        <input type="radio" name="choice" required value={choice} bind:group={confirmation.choice} />
        {choice.label}
      </label>
    {/each}
    {#if confirmation.fault}<p class="fault" role="alert">{confirmation.fault}</p>{/if}
    {#if shown?.command}<Command text={[shown.command, confirmation.choice?.flag].filter(Boolean).join(' ')} />{/if}
    <div class="buttons">
      <button type="button" onclick={() => confirmation.close()}>Cancel</button>
      <button class={shown?.danger ? 'danger' : 'main'} disabled={confirmation.busy}>
        {shown?.action ?? 'Continue'}
      </button>
    </div>
  </form>
</Dialog>

<style>
  .choice {
    display: flex;
    flex-direction: row;
    gap: var(--gap-2);
    align-items: baseline;
  }
  form {
    gap: var(--gap-4);
  }
  ul {
    max-height: 220px;
    margin: 0;
    padding: var(--gap-2) var(--gap-3);
    overflow: auto;
    list-style: none;
    border-radius: var(--round);
    background: var(--sunken);
  }
  li {
    padding: 3px 0;
    overflow-wrap: anywhere;
  }
</style>
