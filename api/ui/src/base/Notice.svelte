<script>
  // A box in the colour of a tone. With a summary, its content can be folded.
  let { tone, summary = undefined, open = false, children } = $props();
</script>

{#if summary}
  <details class="notice t-{tone}" {open}><summary>{summary}</summary>{@render children()}</details>
{:else}
  <p class="notice t-{tone}">{@render children()}</p>
{/if}

<style>
  .notice {
    padding: var(--gap-3) var(--gap-4);
    border-radius: var(--round-card);
    color: var(--tone);
    background: var(--tone-soft);
    overflow-wrap: anywhere;
  }
  summary {
    cursor: pointer;
  }
</style>
