<script>
  import { Popover } from 'bits-ui';

  // A button that opens a small panel below it.
  let { open = $bindable(false), label, trigger, plain = true, align = 'end', children } = $props();

  // Until it opens for the first time, a simple button is enough and much quicker.
  let used = $state(false);
  $effect(() => {
    if (open) used = true;
  });
</script>

{#if open || used}
  <Popover.Root bind:open>
    <Popover.Trigger class={plain ? 'plain' : ''} aria-label={label}>{@render trigger()}</Popover.Trigger>
    <Popover.Portal>
      <Popover.Content
        class="menu popover"
        align={align === 'start' ? 'start' : 'end'}
        sideOffset={6}
        collisionPadding={8}
        aria-label={label}
      >
        {@render children()}
      </Popover.Content>
    </Popover.Portal>
  </Popover.Root>
{:else}
  <button
    type="button"
    class:plain
    aria-label={label}
    aria-haspopup="dialog"
    aria-expanded="false"
    onclick={() => (open = true)}
  >
    {@render trigger()}
  </button>
{/if}

<style>
  :global(.menu.popover) {
    max-width: min(420px, 100vw - 16px);
    max-height: min(560px, 80dvh);
    overflow: auto;
  }
</style>
