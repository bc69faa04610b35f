<script>
  import Copy from './Copy.svelte';

  // A command line that does the same as the button beside it.
  let { text } = $props();
</script>

<div class="command">
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <code tabindex="0">{text}</code>
  <Copy {text} label="Copy command" />
</div>

<style>
  .command {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
    padding: 3px 3px 3px var(--gap-3);
    border-radius: var(--round);
    border: 1px solid var(--line);
    background: var(--sunken);
  }
  code {
    flex: 1;
    min-width: 0;
    overflow-x: auto;
    white-space: nowrap;
    color: var(--soft);
  }
  code::before {
    content: '$ ';
    color: var(--faint);
  }
</style>
