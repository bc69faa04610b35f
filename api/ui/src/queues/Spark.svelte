<script>
  // Small lines without axes: the second one is in front.
  let { lines, label } = $props();
  const W = 120;
  const H = 24;
  const shown = $derived(lines.map((l) => l ?? []));
  const top = $derived(Math.max(1, ...shown.flat()));
  const points = (l) =>
    l
      .map((v, i) => `${((i / Math.max(1, l.length - 1)) * W).toFixed(1)},${(H - 2 - (v / top) * (H - 4)).toFixed(1)}`)
      .join(' ');
</script>

<svg viewBox="0 0 {W} {H}" width={W} height={H} role="img" aria-label={label}>
  {#each shown as l, i (i)}{#if l.length}<polyline class:front={i} points={points(l)} />{/if}{/each}
</svg>

<style>
  svg {
    display: block;
  }
  polyline {
    fill: none;
    stroke: var(--waiting-fill);
    stroke-width: 1.25;
    stroke-linejoin: round;
  }
  .front {
    stroke: var(--success);
  }
</style>
