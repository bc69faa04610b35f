<script>
  import { Dialog } from 'bits-ui';
  import Close from '@lucide/svelte/icons/x';

  // A dialog in the middle of the page, or at the bottom on phones.
  let { open = false, title, text = undefined, wide = false, onclose, children } = $props();
</script>

<Dialog.Root {open} onOpenChange={(now) => now || onclose()}>
  <Dialog.Portal>
    <Dialog.Overlay class="veil" />
    <Dialog.Content class="dialog {wide ? 'wide' : ''}">
      <div class="head">
        <Dialog.Title level={2}>{title}</Dialog.Title>
        <Dialog.Close class="plain small icon" aria-label="Close"><Close /></Dialog.Close>
      </div>
      {#if text}<Dialog.Description class="soft">{text}</Dialog.Description>{/if}
      {@render children?.()}
    </Dialog.Content>
  </Dialog.Portal>
</Dialog.Root>

<style>
  :global(.veil) {
    position: fixed;
    inset: 0;
    z-index: 40;
    background: light-dark(rgb(20 24 28 / 32%), rgb(0 0 0 / 60%));
    animation: appear 120ms;
  }
  :global(.dialog) {
    position: fixed;
    top: 50%;
    left: 50%;
    z-index: 41;
    display: grid;
    gap: var(--gap-4);
    width: min(480px, 100vw - 2 * var(--gap-4));
    max-height: calc(100dvh - 2 * var(--gap-5));
    padding: var(--gap-5);
    overflow: auto;
    border-radius: 14px;
    background: var(--raised);
    box-shadow: var(--shadow-high);
    transform: translate(-50%, -50%);
    animation: appear 120ms;
  }
  :global(.dialog.wide) {
    width: min(720px, 100vw - 2 * var(--gap-4));
  }
  :global(.dialog [data-dialog-title]) {
    flex: 1;
    font-size: var(--title);
    line-height: 26px;
    font-weight: 600;
    letter-spacing: -0.01em;
    overflow-wrap: anywhere;
  }
  .head {
    display: flex;
    align-items: start;
    gap: var(--gap-3);
  }
  @keyframes -global-appear {
    from {
      opacity: 0;
    }
  }
  @media (max-width: 720px) {
    :global(.dialog) {
      top: auto;
      bottom: 0;
      left: 0;
      width: 100vw !important;
      border-radius: 14px 14px 0 0;
      transform: none;
    }
  }
</style>
