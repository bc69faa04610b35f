<script>
  import { DropdownMenu } from 'bits-ui';
  import More from '@lucide/svelte/icons/ellipsis';

  // A button with a menu of actions. Each item is {text, icon, run} or {text,
  // icon, href}, with danger and disabled if needed. Items that are false are
  // left out, so that callers can write (condition && {…}).
  let { label = 'Actions', items, trigger = undefined, align = 'end' } = $props();
  const shown = $derived(items.filter(Boolean));
  const look = $derived(trigger ? 'menu-open' : 'plain icon small');

  // Until it opens for the first time, a simple button is enough. A page can have a hundred.
  let open = $state(false);
  let used = $state(false);

  function use() {
    used = true;
    open = true;
  }

  function key(event) {
    if (event.key !== 'ArrowDown') return;
    event.preventDefault();
    use();
  }
</script>

{#snippet content(item)}
  {#if item.icon}{@const Icon = item.icon}<Icon />{/if}{item.text}
{/snippet}

{#snippet face()}
  {#if trigger}{@render trigger()}{:else}<More />{/if}
{/snippet}

{#if shown.length && !used}
  <button
    type="button"
    class={look}
    aria-label={label}
    aria-haspopup="menu"
    aria-expanded="false"
    onclick={use}
    onkeydown={key}
  >
    {@render face()}
  </button>
{:else if shown.length}
  <DropdownMenu.Root bind:open>
    <DropdownMenu.Trigger class={look} aria-label={label}>{@render face()}</DropdownMenu.Trigger>
    <DropdownMenu.Portal>
      <DropdownMenu.Content
        class="menu"
        align={align === 'start' ? 'start' : 'end'}
        sideOffset={4}
        collisionPadding={8}
        preventScroll={false}
      >
        {#each shown as item (item.text)}
          {#if item.href}
            <DropdownMenu.Item>
              {#snippet child({ props })}<a {...props} class="menu-item" href={item.href}>
                  {@render content(item)}
                </a>{/snippet}
            </DropdownMenu.Item>
          {:else}
            <DropdownMenu.Item
              class="menu-item {item.danger ? 'bad' : ''}"
              disabled={item.disabled}
              onSelect={item.run}
            >
              {@render content(item)}
            </DropdownMenu.Item>
          {/if}
        {/each}
      </DropdownMenu.Content>
    </DropdownMenu.Portal>
  </DropdownMenu.Root>
{/if}

<style>
  :global(.menu) {
    z-index: 50;
    min-width: 180px;
    max-width: min(360px, 100vw - 16px);
    padding: 4px;
    border-radius: var(--round-card);
    background: var(--raised);
    box-shadow: var(--shadow-high);
    outline: none;
  }
  :global(.menu-item) {
    display: flex;
    align-items: center;
    gap: 10px;
    min-height: var(--control);
    padding: 0 10px;
    border-radius: var(--round);
    color: var(--ink);
    cursor: pointer;
    outline: none;
  }
  :global(.menu-item:hover),
  :global(.menu-item[data-highlighted]) {
    background: var(--hover);
    text-decoration: none;
  }
  :global(.menu-item svg) {
    color: var(--soft);
  }
  :global(.menu-item.bad),
  :global(.menu-item.bad svg) {
    color: var(--failure);
  }
  :global(.menu-item[data-disabled]) {
    color: var(--faint);
    cursor: default;
  }
</style>
