<script>
  import { count, span } from '../base/format.js';
  import { label, tone } from '../base/states.js';
  import { times } from '../base/times.svelte.js';
  import { axisOf } from './axis.js';
  import { tookText } from './timeline.js';

  // When each node of a run waited (pale) and ran (solid), and its earlier attempts (striped).
  // A line connects the
  // critical path. timeline comes from timelineOf, rows are those to show.
  let { timeline, rows, bundles, earlier, node, href } = $props();

  // Rows out of sight are not created, because a run can have thousands.
  const AROUND = 8;

  let box = $state();
  let height = $state(600);
  let width = $state(900);
  let scroll = $state(0);

  const narrow = $derived(width < 620);
  const ROW = $derived(narrow ? 50 : 34);
  // Tasks that wait for a slot count, too. Nodes that wait for a person do not.
  const busy = $derived(
    timeline.rows
      .filter((r) => !r.idle && (r.ready ?? r.from) !== undefined)
      .map((r) => [r.ready ?? r.from, r.to ?? timeline.end]),
  );
  const attempts = $derived(timeline.rows.flatMap((r) => earlier.get(r.task_id) ?? []).map((a) => [a.from, a.to]));
  const axis = $derived(
    axisOf(
      timeline.start,
      timeline.end,
      [...busy, ...attempts],
      Math.max(4, Math.floor((width - (narrow ? 0 : 340)) / 90)),
    ),
  );
  const first = $derived(Math.max(0, Math.min(Math.floor(scroll / ROW), rows.length) - AROUND));
  const seen = $derived(rows.slice(first, Math.ceil((scroll + height) / ROW) + AROUND));

  // From each node of the critical path to the next one: {x, from, rows}.
  const steps = $derived.by(() => {
    const path = rows.map((r, i) => ({ ...r, i })).filter((r) => r.critical);
    return path
      .slice(1)
      .map((r, n) => ({ node: r.node, x: axis.at(path[n].to), from: path[n].i, rows: r.i - path[n].i }));
  });

  const short = (ms) =>
    span(ms)
      .replace('.0 ', ' ')
      .replace(/ 0 (s|min)$/, '');
  // A shortened pause has a label of its own.
  const free = (t) => !axis.breaks.some((b) => Math.abs(b.x - t.x) * width < 60);
  const percent = (x) => `${(x * 100).toFixed(3)}%`;
  const wide = (from, to) => percent(Math.max(0, axis.at(to) - axis.at(from)));
  const unseen = (r) => [label(r.shown), r.critical && 'on the critical path'].filter(Boolean).join(', ');
</script>

<div class="timeline" class:narrow bind:clientWidth={width}>
  <div class="axis" aria-hidden="true">
    <span></span>
    <div class="scale">
      {#each axis.ticks.filter(free) as t (t.ms)}<span style:left={percent(t.x)}>
          {t.ms ? short(t.ms) : times.clock(timeline.start)}
        </span>{/each}
      {#each axis.breaks as b (b.from)}<span class="later" style:left={percent(b.x + b.width / 2)}>
          {span(b.to - b.from)}
        </span>{/each}
    </div>
    <span></span>
  </div>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div
    class="rows"
    role="region"
    aria-label="Timeline"
    tabindex="0"
    bind:this={box}
    bind:clientHeight={height}
    onscroll={(e) => (scroll = e.currentTarget.scrollTop)}
  >
    <div class="all" style:height="{rows.length * ROW}px">
      <div class="plot" aria-hidden="true">
        {#each axis.ticks as t (t.ms)}<i class="tick" style:left={percent(t.x)}></i>{/each}
        {#each axis.breaks as b (b.from)}<i class="pause" style:left={percent(b.x)} style:width={percent(b.width)}
          ></i>{/each}
        {#each steps as s (s.node)}
          <i
            class="step"
            style:left={percent(s.x)}
            style:top="{s.from * ROW + ROW / 2 + (narrow ? 12 : 0)}px"
            style:height="{s.rows * ROW}px"
          ></i>
        {/each}
      </div>
      {#each seen as r, i (r.node)}
        {@const bundle = bundles?.get(r.node)}
        <a
          class="row t-{r.idle && ['deferred', 'success'].includes(r.shown) ? 'asks' : tone(r.shown)}"
          class:failed={r.state === 'failure'}
          href={href(r)}
          aria-current={r.node === node ? 'true' : undefined}
          style:height="{ROW}px"
          style:transform="translateY({(first + i) * ROW}px)"
        >
          <span class="name">
            <i class="dot t-{tone(r.shown)}" class:hollow={!r.from}></i><b
              class="cut"
              class:critical={r.critical}
              title={r.node}
            >
              {r.node}
            </b>
            <span class="unseen">{unseen(r)}</span>
            {#if bundle?.failed}
              <span class="tag failed-items">{count(bundle.failed)} of {count(bundle.count)} failed</span>
            {:else if bundle?.count}<span class="tag">×{count(bundle.count)}</span>{/if}
            {#if r.attempt > 1}<span class="tag" title="The duration covers only this attempt">
                attempt {r.attempt}
              </span>{/if}
            {#if r.shown !== r.state && !r.approval}<span class="tag t-{tone(r.shown)}" aria-hidden="true">
                {label(r.shown)}
              </span>{/if}
          </span>
          <span class="bars">
            {#if r.ready !== undefined && (r.from ?? timeline.end) > r.ready}
              <i class="wait" style:left={percent(axis.at(r.ready))} style:width={wide(r.ready, r.from ?? timeline.end)}
              ></i>
            {/if}
            {#each earlier.get(r.task_id) ?? [] as a, n (n)}
              <i
                class="earlier t-{tone(a.state)}"
                title="Earlier attempt: {label(a.state)} after {span(a.to - a.from)}"
                style:left={percent(axis.at(a.from))}
                style:width={wide(a.from, a.to)}
              ></i>
            {/each}
            {#if r.to}
              <i
                class="run"
                class:idle={r.idle}
                class:critical={r.critical}
                style:left={percent(axis.at(r.from))}
                style:width={wide(r.from, r.to)}
              ></i>
            {/if}
          </span>
          <span class="took">{tookText(r) || label(r.shown)}</span>
        </a>
      {/each}
    </div>
  </div>
</div>

<style>
  .timeline {
    --names: 236px;
    --took: 104px;
    min-width: 0;
  }
  .axis,
  .row {
    display: grid;
    grid-template-columns: var(--names) minmax(0, 1fr) var(--took);
    align-items: center;
  }
  .axis {
    height: 28px;
    border-bottom: 1px solid var(--line);
    font-size: var(--small);
    color: var(--soft);
    font-variant-numeric: tabular-nums;
  }
  .scale {
    position: relative;
    height: 16px;
    line-height: 16px;
    white-space: nowrap;
  }
  .scale span {
    position: absolute;
    padding-left: 4px;
  }
  .scale .later {
    padding: 0 4px;
    background: var(--surface);
    transform: translateX(-50%);
  }
  .rows {
    max-height: max(320px, calc(100dvh - 330px));
    overflow: hidden auto;
    overflow-anchor: none;
  }
  .all {
    position: relative;
  }
  .plot {
    position: absolute;
    inset: 0 var(--took) 0 var(--names);
  }
  .plot i {
    position: absolute;
  }
  .tick {
    top: 0;
    bottom: 0;
    border-left: 1px solid var(--line-soft);
  }
  .pause {
    top: 0;
    bottom: 0;
    background: repeating-linear-gradient(-45deg, transparent 0 5px, var(--line-soft) 5px 6px);
  }
  .step {
    border-left: 1.5px solid var(--ink);
    opacity: 0.55;
  }
  .row {
    position: absolute;
    inset: 0 0 auto;
    color: var(--ink);
    border-radius: var(--round);
  }
  .row:hover {
    text-decoration: none;
    background: color-mix(in srgb, var(--hover) 70%, transparent);
  }
  .row.failed {
    background: color-mix(in srgb, var(--failure-soft) 70%, transparent);
  }
  /* An outline, because a tint would look like a state. */
  .row[aria-current] {
    box-shadow: inset 0 0 0 1px var(--soft);
  }
  .row:focus-visible {
    outline-offset: -2px;
  }
  .name {
    display: flex;
    align-items: center;
    min-width: 0;
    padding: 0 var(--gap-3) 0 var(--gap-2);
  }
  .dot {
    flex: none;
    width: 8px;
    height: 8px;
    margin-right: var(--gap-2);
    border-radius: 50%;
    background: var(--tone-fill);
  }
  .hollow {
    background: none;
    box-shadow: inset 0 0 0 1.5px var(--tone-fill);
  }
  b {
    font-weight: 400;
  }
  b.critical {
    font-weight: 600;
  }
  .tag {
    flex: none;
    margin-left: 6px;
  }
  .bars {
    position: relative;
    height: 16px;
  }
  .bars > i {
    position: absolute;
    top: 0;
    bottom: 0;
    min-width: 2px;
    border-radius: 3px;
  }
  .wait {
    background: color-mix(in srgb, var(--waiting-fill) 36%, transparent);
  }
  .run {
    background: var(--tone-fill);
  }
  .idle {
    background: var(--tone-soft);
    box-shadow: inset 0 0 0 1px var(--tone-fill);
  }
  .bars > .earlier,
  .failed .bars > .run {
    min-width: 8px;
  }
  .earlier {
    background: repeating-linear-gradient(-45deg, var(--tone-fill) 0 2px, var(--tone-soft) 2px 5px);
    box-shadow: inset 0 0 0 1px var(--tone-fill);
  }
  .failed-items {
    color: var(--failure);
    background: var(--failure-soft);
  }
  .took {
    padding-right: var(--gap-2);
    text-align: right;
    font-size: var(--small);
    color: var(--soft);
    font-variant-numeric: tabular-nums;
  }
  .narrow {
    --names: 0px;
    --took: 0px;
  }
  .narrow .row {
    grid-template: 'name took' 24px 'bars bars' 20px / minmax(0, 1fr) auto;
    align-content: center;
  }
  .narrow .name {
    grid-area: name;
    padding-left: 0;
  }
  .narrow .took {
    grid-area: took;
    padding: 0;
  }
  .narrow .bars {
    grid-area: bars;
    height: 12px;
  }
</style>
