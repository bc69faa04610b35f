<script>
  // How much of something is used: a bar with its text.
  let { value, max, label, text, warn = 0.9, tone = 'success' } = $props();
  const share = $derived(max > 0 ? Math.min(1, value / max) : 0);
  const shown = $derived(share >= warn ? 'retry' : tone);
</script>

<span class="meter t-{shown}">
  <span class="text">{text}</span>
  <span
    class="bar"
    role="meter"
    aria-label={label}
    aria-valuemin="0"
    aria-valuemax={max}
    aria-valuenow={value}
    aria-valuetext={text}
  >
    <i style:width="{share * 100}%"></i>
  </span>
</span>

<style>
  .meter {
    display: grid;
    gap: 4px;
    min-width: 72px;
    max-width: 140px;
  }
  .text {
    font-variant-numeric: tabular-nums;
  }
  .bar {
    height: 4px;
    overflow: hidden;
    border-radius: 2px;
    background: var(--waiting-soft);
  }
  i {
    display: block;
    height: 100%;
    border-radius: 2px;
    background: var(--tone-fill);
    transition: width 300ms;
  }
</style>
