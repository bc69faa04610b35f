<script>
  import 'uplot/dist/uPlot.min.css';
  import { untrack } from 'svelte';
  import { options } from './chart.js';
  import { about } from './format.js';
  import { theme } from './theme.svelte.js';
  import { times } from './times.svelte.js';

  // A chart over time. Dragging selects a range.
  //
  //   at        start of each bucket, in seconds
  //   series    [{name, tone, values, sum, faint}]: bars are stacked, lines are
  //             not. sum is shown while nothing is pointed at. faint is for lines
  //             that matter less.
  //   format    formats a value
  //   onselect  receives the selected range in milliseconds
  //   slim      shows no title, and numbers only for the bucket below the pointer
  let { title, at, series, bars = false, format = about, height = 140, onselect = undefined, slim = false } = $props();

  let box = $state();
  let width = $state(0);
  let index = $state(); // the bucket below the pointer
  let plot;

  // Bars of later series are painted over earlier ones, so the sums come first.
  const data = $derived.by(() => {
    if (!bars) return [at, ...series.map((s) => s.values)];
    const sums = series.map((_, i) => at.map((_, t) => series.slice(i).reduce((n, s) => n + (s.values[t] ?? 0), 0)));
    return [at, ...sums];
  });
  const shape = $derived(series.map((s) => `${s.tone}${s.faint ? '-fill' : ''}`).join());
  const described = $derived(`${title}: ${series.map((s) => `${s.name} ${s.sum ?? '–'}`).join(', ')}`);

  $effect(() => {
    if (!box || !width) return;
    const look = {
      width,
      height,
      bars,
      format,
      slim,
      zone: times.zone,
      clock: times.clock,
      day: times.day,
      dark: theme.dark,
      tones: shape.split(','),
    };
    const hooks = { point: (i) => (index = i ?? undefined), select: onselect };
    let stopped = false;
    // The library is only loaded with the first chart.
    import('uplot').then(({ default: Plot }) => {
      if (stopped) return;
      plot = new Plot(
        options(Plot, box, look, hooks),
        untrack(() => data),
        box,
      );
    });
    return () => {
      stopped = true;
      plot?.destroy();
      plot = undefined;
    };
  });

  $effect(() => {
    const now = data;
    plot?.setData(now);
  });
</script>

<figure>
  {#if !slim || index !== undefined}
    <figcaption class:slim>
      {#if !slim}<h2>{title}</h2>{/if}
      <span class="legend" class:lines={!bars}>
        {#if index !== undefined && at[index]}<span>{times.at(at[index] * 1000)}</span>{/if}
        {#each series as s (s.name)}
          <span class="t-{s.tone}">
            <i class:faint={s.faint}></i>{s.name}
            <b>{index === undefined ? (s.sum ?? '') : s.values[index] === null ? '–' : format(s.values[index] ?? 0)}</b>
          </span>
        {/each}
      </span>
    </figcaption>
  {/if}
  <div
    bind:this={box}
    bind:clientWidth={width}
    class="plot"
    style:height="{height}px"
    role="img"
    aria-label={described}
  ></div>
</figure>

<style>
  figure {
    position: relative;
    min-width: 0;
    margin: 0;
  }
  figcaption {
    display: flex;
    flex-wrap: wrap;
    justify-content: space-between;
    gap: 2px var(--gap-3);
    margin-bottom: var(--gap-2);
  }
  .slim {
    position: absolute;
    top: 0;
    right: 0;
    z-index: 1;
    padding: 2px 6px;
    border-radius: 4px;
    background: var(--surface);
    pointer-events: none;
  }
  h2 {
    font-size: var(--small);
    line-height: 16px;
  }
  .legend {
    display: flex;
    flex-wrap: wrap;
    gap: 2px var(--gap-3);
    font-size: var(--small);
    line-height: 16px;
    color: var(--soft);
    font-variant-numeric: tabular-nums;
  }
  b {
    font-weight: 500;
    color: var(--ink);
  }
  i {
    display: inline-block;
    width: 8px;
    height: 8px;
    margin-right: 4px;
    border-radius: 2px;
    background: var(--tone-fill);
  }
  .lines i:not(.faint) {
    background: var(--tone);
  }
  .plot {
    position: relative;
    overflow: hidden;
  }
  .plot :global(.u-select) {
    background: color-mix(in srgb, var(--accent) 18%, transparent);
    border-inline: 1px solid var(--accent);
  }
  .plot :global(.u-cursor-x) {
    border-color: var(--line-strong);
    border-right-style: solid;
  }
</style>
