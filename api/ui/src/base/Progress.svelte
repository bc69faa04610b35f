<script>
  // The progress that a guest reports: a bar if there is a total, the guest's
  // text, or otherwise the JSON.
  let { value } = $props();

  const members = $derived(value && typeof value === 'object' && !Array.isArray(value) ? value : {});
  const done = $derived(members.done ?? members.current);
  const bar = $derived(typeof done === 'number' && members.total > 0);
  const words = $derived(
    [members.state, members.note, members.message].filter((w) => typeof w === 'string' && w).join(' · '),
  );
  const text = $derived(
    words || bar
      ? words
      : typeof value === 'string'
        ? value
        : typeof done === 'number'
          ? String(done)
          : JSON.stringify(value),
  );
</script>

<div role="group" aria-label="Progress">
  {#if bar}
    <progress max={members.total} value={done} aria-label="Done"></progress>
    <span class="n">{done}/{members.total}</span>
  {/if}
  {#if text}<span class="soft">{text}</span>{/if}
</div>

<style>
  div {
    display: flex;
    align-items: center;
    gap: 8px;
    margin: 8px 0;
    overflow-wrap: anywhere;
  }
  progress {
    flex: 1 1 120px;
    max-width: 240px;
    height: 8px;
    accent-color: var(--accent);
  }
  .n {
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }
</style>
