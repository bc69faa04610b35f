<script>
  import { untrack } from 'svelte';
  import { span } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import { label, runEnded, runState, tone } from '../base/states.js';
  import { sign, worst } from './course.js';
  import { level, took, usual } from './dates.js';
  import { rowsOf } from './plan.js';

  // A grid with a column for each logical date, newest right, and a row for each
  // node.
  let { plan, runs, search = '' } = $props();

  // All rows have the same height, so only the visible ones and a few around
  // them are created.
  const ROW = 26;
  const HEAD = 96; // height of the header row
  const AROUND = 6;
  // With more nodes than this, groups are folded at first.
  const SMALL = 150;

  // svelte-ignore state_referenced_locally
  let folded = $state.raw(new Set(plan.nodes.size > SMALL ? plan.groups.keys() : []));
  let box = $state();
  let height = $state(500);
  let scroll = $state(0);
  /** @type {[number, number]} */
  let active = $state.raw([0, 0]); // row and column of the keyboard focus; column 0 has the names

  const dates = $derived(runs.dates);
  const median = $derived(usual(dates.map((d) => d.run)));
  const rows = $derived(
    search
      ? [...plan.nodes.values()]
          .filter((n) => n.name.toLowerCase().includes(search.toLowerCase()))
          .map((n) => ({ name: n.name, label: n.name, depth: 0 }))
      : rowsOf(plan, folded),
  );
  const first = $derived(Math.max(0, Math.min(Math.floor(scroll / ROW), rows.length) - AROUND));
  const seen = $derived(rows.slice(first, Math.ceil((scroll + height) / ROW) + AROUND));

  // The newest dates are in sight at first, and stay there when one is added.
  $effect(() => {
    dates.length;
    untrack(() => box && (box.scrollLeft = box.scrollWidth));
  });

  // Below a day, columns show the hour; the day is above its first column.
  const dense = $derived(dates.length > 1 && (dates.at(-1).at - dates[0].at) / (dates.length - 1) < 20 * 3_600_000);
  const heads = $derived(
    dates.map((d, i) => {
      const [, day, month] = runs.zone.day(d.at).split(' ');
      const before = i && runs.zone.day(dates[i - 1].at).split(' ');
      const above = dense ? (!i || before[1] !== day ? `${day} ${month}` : '') : !i || before[2] !== month ? month : '';
      return { above, text: dense ? runs.zone.clock(d.at).slice(0, 2) : day };
    }),
  );

  const told = ({ at, run, tries }) =>
    [
      runs.zone.exact(at),
      label(runState(run)),
      runEnded(run.state) && span(took(run)),
      run.type !== 'scheduled' && run.type,
      tries > 1 && `the newest of ${tries} runs`,
    ]
      .filter(Boolean)
      .join(', ');

  function stateOf(row, run) {
    const course = runs.courses.get(run.id);
    return course && (row.path ? worst(course, row.names) : course.get(row.name));
  }

  function fold(path) {
    const next = new Set(folded);
    if (!next.delete(path)) next.add(path);
    folded = next;
  }

  // A cell opens the run with the node. A name opens it in the newest run.
  function act([r, c]) {
    const row = rows[r];
    if (!row) return;
    active = [r, c];
    if (row.path) fold(row.path);
    else if (dates.length) route.go('runs', (dates[c - 1] ?? dates.at(-1)).run.id, { node: row.name });
  }

  function click(event) {
    const cell = event.target.closest('[data-at]');
    if (cell) act(cell.dataset.at.split(' ').map(Number));
  }

  // The tooltip is set on demand, because there can be thousands of cells.
  function tip(event) {
    const cell = event.target.closest('b[data-at]');
    if (cell) cell.title = `${cell.ariaLabel}, ${runs.zone.date(dates[Number(cell.dataset.at.split(' ')[1]) - 1].at)}`;
  }

  function key(event) {
    const [r, c] = active;
    const page = Math.max(1, Math.floor(height / ROW) - 1);
    const steps = {
      ArrowDown: [1, 0],
      ArrowUp: [-1, 0],
      ArrowRight: [0, 1],
      ArrowLeft: [0, -1],
      PageDown: [page, 0],
      PageUp: [-page, 0],
      Home: [-rows.length, 0],
      End: [rows.length, 0],
    };
    if (event.target !== box) return;
    if (event.key === 'Enter' || event.key === ' ') {
      event.preventDefault();
      return act(active);
    }
    const step = steps[event.key];
    if (!step || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    const row = Math.max(0, Math.min(rows.length - 1, r + step[0]));
    active = [row, Math.max(0, Math.min(dates.length, c + step[1]))];
    if (row * ROW < box.scrollTop) box.scrollTop = row * ROW;
    else if ((row + 1) * ROW > box.scrollTop + height - HEAD) box.scrollTop = (row + 1) * ROW - height + HEAD;
  }
</script>

<!-- svelte-ignore a11y_click_events_have_key_events -->
<div
  class="grid"
  role="treegrid"
  aria-label="Steps and runs by date, newest right"
  aria-rowcount={rows.length + 1}
  aria-colcount={dates.length + 1}
  aria-busy={runs.loading}
  aria-activedescendant={active[0] >= first && active[0] < first + seen.length
    ? `g-${active[0]}-${active[1]}`
    : undefined}
  tabindex="0"
  style:--runs={dates.length}
  bind:this={box}
  bind:clientHeight={height}
  onscroll={(e) => (scroll = e.currentTarget.scrollTop)}
  onclick={click}
  onpointerover={tip}
  onkeydown={key}
>
  <div class="row runs" role="row" aria-rowindex="1">
    <span class="name soft small" role="columnheader">
      {rows.length ? `Dates in ${runs.zone.name}` : 'No steps match'}
    </span>
    {#each dates as d, i (d.at)}
      <span class="run t-{tone(runState(d.run))}" role="columnheader">
        <a href={route.href('runs', d.run.id)} tabindex="-1" title={told(d)}>
          {#if heads[i].above}<em>{heads[i].above}</em>{/if}
          <span>{heads[i].text}</span>
          <span class="unseen">{label(runState(d.run))}</span>
          <span class="bar">
            <i style:height="{Math.round(level(d.run, median) * 44)}px" class:filled={d.run.type === 'backfill'}></i>
          </span>
        </a>
      </span>
    {/each}
  </div>
  <div class="all" role="rowgroup" style:height="{rows.length * ROW}px">
    {#each seen as row, i (row.path ? `/${row.path}` : row.name)}
      {@const y = first + i}
      <div
        class="row"
        class:group={row.path}
        role="row"
        aria-rowindex={y + 2}
        aria-level={row.depth + 1}
        aria-expanded={row.path ? !row.folded : undefined}
        style:transform="translateY({y * ROW}px)"
      >
        <span
          class="name"
          class:active={active[0] === y && active[1] === 0}
          role="rowheader"
          id="g-{y}-0"
          data-at="{y} 0"
          aria-label={row.path ? `${row.label}, ${row.names.length} steps` : row.label}
          style:padding-left="{row.depth * 14}px"
          title={row.path ?? row.name}
        >
          <span class="cut">
            {#if row.path}<i class="fold">{row.folded ? '▸' : '▾'}</i>{/if}{row.label}{#if row.path}<small>
                {row.names.length}
              </small>{/if}
          </span>
        </span>
        {#each dates as d, x (d.at)}
          {@const state = stateOf(row, d.run)}
          <b
            class="t-{tone(state)} s-{state}"
            class:active={active[0] === y && active[1] === x + 1}
            role="gridcell"
            id="g-{y}-{x + 1}"
            data-at="{y} {x + 1}"
            aria-label="{row.label}: {state
              ? label(state)
              : runs.courses.has(d.run.id)
                ? 'not in this run'
                : 'loading'}"
          >
            <i>{state && state !== 'success' ? sign(state) : ''}</i>
          </b>
        {/each}
      </div>
    {/each}
  </div>
</div>

<style>
  .grid {
    --cell: 26px;
    --names: 200px;
    position: relative;
    max-height: max(360px, calc(100dvh - 300px));
    overflow: auto;
    overflow-anchor: none;
  }
  .grid:focus-visible {
    outline-offset: -2px;
  }
  .row {
    display: grid;
    grid-template-columns: var(--names) repeat(var(--runs), var(--cell));
    width: max-content;
    min-width: 100%;
  }
  .all {
    position: relative;
    width: calc(var(--names) + var(--runs) * var(--cell));
    min-width: 100%;
  }
  .all .row {
    position: absolute;
    top: 0;
    height: 26px;
    align-items: center;
    cursor: pointer;
  }
  .all .row:hover,
  .all .row:hover .name {
    background: var(--hover);
  }
  .name {
    position: sticky;
    left: 0;
    z-index: 1;
    display: flex;
    align-items: center;
    height: 100%;
    padding-right: var(--gap-3);
    background: var(--surface);
  }
  .group .name {
    font-weight: 500;
  }
  small {
    margin-left: 6px;
    font-size: var(--small);
    color: var(--soft);
  }
  .fold {
    display: inline-block;
    width: 14px;
    font-style: normal;
    color: var(--soft);
  }
  .runs {
    position: sticky;
    top: 0;
    z-index: 2;
    height: 96px;
    background: var(--surface);
    border-bottom: 1px solid var(--line);
  }
  .runs .name {
    align-items: end;
    padding-bottom: 6px;
  }
  .run a {
    position: relative;
    display: flex;
    flex-direction: column;
    align-items: center;
    height: 100%;
    padding: 18px 0 4px;
    font-size: var(--small);
    line-height: 16px;
    color: var(--soft);
    font-variant-numeric: tabular-nums;
  }
  .run a:hover {
    color: var(--ink);
    text-decoration: none;
    background: var(--hover);
  }
  em {
    position: absolute;
    top: 0;
    left: 6px;
    font-style: normal;
    font-weight: 500;
    white-space: nowrap;
    color: var(--ink);
  }
  .bar {
    display: flex;
    align-items: end;
    flex: 1;
    width: 12px;
  }
  .bar i {
    width: 100%;
    border-radius: 2px 2px 0 0;
    background: var(--tone-fill);
  }
  .bar .filled {
    opacity: 0.55;
  }
  b {
    display: grid;
    place-items: center;
    height: 100%;
    font-weight: 500;
  }
  b i {
    display: grid;
    place-items: center;
    width: 18px;
    height: 18px;
    border-radius: 4px;
    font-size: var(--small);
    font-style: normal;
    line-height: 18px;
    color: var(--tone);
    background: var(--tone-soft);
  }
  .s-failure i {
    color: var(--surface);
    background: var(--failure-fill);
  }
  .s-success i {
    background: color-mix(in srgb, var(--success-fill) 50%, var(--success-soft));
  }
  .s-undefined i {
    background: none;
  }
  b:hover i,
  b.active i {
    box-shadow: 0 0 0 1.5px var(--ink);
  }
  .grid:not(:focus-visible) .active i {
    box-shadow: none;
  }
  .grid:focus-visible .name.active {
    box-shadow: inset 2px 0 var(--accent);
  }
  @media (max-width: 720px) {
    .grid {
      --names: 128px;
    }
  }
</style>
