<script>
  import Close from '@lucide/svelte/icons/x';
  import State from './State.svelte';

  // The details of one object, beside the list. On small screens, it covers the
  // list. subtitle is a text or a snippet.
  let { label, title, subtitle, state = undefined, onclose, actions = undefined, children } = $props();

  function key(event) {
    if (
      event.key === 'Escape' &&
      !event.defaultPrevented &&
      !document.querySelector('[role=dialog],[role=menu],dialog[open]')
    )
      onclose();
  }
</script>

<svelte:window onkeydown={key} />

<aside aria-label={label}>
  <header>
    <div class="bar">
      <h2>{title}</h2>
      {@render actions?.()}
      <button class="plain icon small" aria-label="Close" onclick={onclose}><Close /></button>
    </div>
    {#if state || subtitle}
      <div class="soft subtitle">
        {#if state}<State {state} badge />{/if}
        {#if typeof subtitle === 'string'}{subtitle}{:else}{@render subtitle?.()}{/if}
      </div>
    {/if}
  </header>
  <div class="body">{@render children()}</div>
</aside>

<style>
  aside {
    display: flex;
    flex-direction: column;
    flex: 0 0 clamp(400px, 40%, 620px);
    min-width: 0;
    min-height: 0;
    border-left: 1px solid var(--line);
    background: var(--surface);
  }
  header {
    display: grid;
    gap: var(--gap-1);
    padding: var(--gap-4) var(--gap-5) var(--gap-3);
    border-bottom: 1px solid var(--line);
  }
  .bar {
    display: flex;
    align-items: start;
    gap: var(--gap-2);
    margin-right: -10px;
  }
  h2 {
    flex: 1;
    min-width: 0;
    font-size: var(--title);
    line-height: 26px;
    letter-spacing: -0.01em;
    overflow-wrap: anywhere;
  }
  .subtitle {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--gap-1) var(--gap-2);
    min-height: 26px;
  }
  .body {
    flex: 1;
    display: flex;
    flex-direction: column;
    gap: var(--gap-5);
    overflow-y: auto;
    padding: var(--gap-4) var(--gap-5) var(--gap-6);
  }
  @media (max-width: 1000px) {
    aside {
      position: fixed;
      inset: 0;
      z-index: 30;
      border: 0;
    }
    header,
    .body {
      padding-inline: var(--gap-4);
    }
  }
</style>
