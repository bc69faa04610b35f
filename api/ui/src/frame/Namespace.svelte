<script>
  import Chevron from '@lucide/svelte/icons/chevrons-up-down';
  import { client } from '../base/client.svelte.js';
  import Popover from '../base/Popover.svelte';
  import { route } from '../base/route.svelte.js';

  // Shows the namespace and switches to another one.
  let { icon: Icon } = $props();

  let open = $state(false);
  let known = $state.raw([]);

  // Not every token may list the namespaces, so people can also enter a name.
  $effect(() => {
    if (open) {
      client
        .get('namespaces')
        .then((list) => (known = list.items.map((n) => n.name)))
        .catch(() => (known = []));
    }
  });

  function use(name) {
    open = false;
    route.go(route.section, '', { ns: name === 'default' ? '' : name });
  }

  function pick(event) {
    event.preventDefault();
    use(String(new FormData(event.target).get('ns')).trim());
  }
</script>

<Popover bind:open label="Namespace {route.namespace}" align="start">
  {#snippet trigger()}<Icon /><span class="name cut">{route.namespace}</span><Chevron size={14} />{/snippet}
  <h3>Namespace</h3>
  {#each known as name (name)}
    <button
      class="menu-item plain"
      aria-current={name === route.namespace ? 'true' : undefined}
      onclick={() => use(name)}
    >
      {name}
    </button>
  {/each}
  <form onsubmit={pick}>
    <input
      name="ns"
      aria-label="Name of a namespace"
      placeholder="Name"
      required
      spellcheck="false"
      autocapitalize="off"
      autocomplete="off"
    />
    <button>Open</button>
  </form>
</Popover>

<style>
  .name {
    max-width: 110px;
  }
  h3 {
    padding: 8px 10px 4px;
  }
  button.menu-item {
    width: 100%;
    justify-content: start;
  }
  [aria-current] {
    background: var(--selected);
  }
  form {
    display: flex;
    gap: 6px;
    padding: 6px;
  }
  input {
    width: 150px;
  }
  @media (max-width: 1100px) {
    .name,
    .name + :global(svg) {
      display: none;
    }
  }
</style>
