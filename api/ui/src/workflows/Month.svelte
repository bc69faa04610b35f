<script>
  import { count, span } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import { label, runState, tone } from '../base/states.js';
  import Backfill from './Backfill.svelte';
  import { took } from './dates.js';
  import { monthsOf } from './month.js';

  // The runs of a workflow on the days that they stand for. Drag over days to
  // backfill them.
  let { runs } = $props();

  const months = $derived(monthsOf(runs.dates, runs.zone.iso));
  const title = new Intl.DateTimeFormat('en-GB', { month: 'long', year: 'numeric', timeZone: 'UTC' });

  const worst = (day) =>
    day.dates.find((d) => d.run.state === 'failed') ??
    day.dates.find((d) => runState(d.run) !== 'success') ??
    day.dates.at(-1);
  const href = (day) =>
    day.dates.length === 1
      ? route.href('runs', day.dates[0].run.id)
      : route.href('runs', '', { workflow: runs.workflow, ...dayRange(day) });
  // The list selects runs by their creation, which is another day after a backfill.
  function dayRange(day) {
    const created = day.dates.map((d) => Date.parse(d.run.created_at));
    return {
      range: '',
      since: new Date(Math.min(...created)).toISOString(),
      until: new Date(Math.max(...created) + 1).toISOString(),
    };
  }
  const failed = (day) => day.dates.filter((d) => d.run.state === 'failed').length;
  const text = (day) =>
    day.dates.length > 1
      ? `${count(day.dates.reduce((n, d) => n + d.tries, 0))} runs`
      : day.dates[0].run.finished_at
        ? span(took(day.dates[0].run))
        : label(day.dates[0].run.state);

  let backfill = $state();
  let from = $state.raw();
  let to = $state.raw();
  let pressed = false;
  const between = (day) =>
    from && to && from !== to && day.at >= Math.min(from.at, to.at) && day.at <= Math.max(from.at, to.at);

  const dayOf = (event) => {
    const at = Number(
      document.elementFromPoint(event.clientX, event.clientY)?.closest('[data-day]')?.getAttribute('data-day'),
    );
    return months.flatMap((m) => m.days).find((d) => d?.at === at);
  };
  function down(event) {
    if (event.button || event.pointerType === 'touch') return;
    pressed = true;
    from = to = dayOf(event);
  }
  function move(event) {
    if (pressed) to = dayOf(event) ?? to;
  }
  function up() {
    if (pressed && from && to && from !== to) {
      const [a, b] = [from, to].sort((x, y) => x.at - y.at);
      backfill.ask(runs.workflow, a.key, b.key);
    }
    pressed = false;
    from = to = undefined;
  }
</script>

<svelte:window onpointerup={up} />

<p class="soft small hint">
  Days in {runs.zone.name}. {runs.more ? `Only the newest ${count(runs.items.length)} runs are counted. ` : ''}Drag over
  days to backfill them.
</p>
<!-- svelte-ignore a11y_no_static_element_interactions -->
<div class="months" onpointerdown={down} onpointermove={move}>
  {#each months as m (m.id)}
    <section aria-label={title.format(m.at)}>
      <h2>{title.format(m.at)}</h2>
      <div class="days">
        {#each ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'] as d (d)}<span class="weekday" aria-hidden="true">
            {d}
          </span>{/each}
        {#each m.days as day, i (day?.key ?? i)}
          {#if !day}
            <span></span>
          {:else if day.dates.length}
            {@const state = runState(worst(day).run)}
            <a
              class="day t-{tone(state)} s-{state}"
              class:between={between(day)}
              data-day={day.at}
              draggable="false"
              href={href(day)}
              title={worst(day).run.error?.message}
            >
              <b>{day.number}</b><span class="unseen">{label(state)}</span><span class="text">
                {failed(day) > 1 ? `${failed(day)} failed` : text(day)}
              </span>
            </a>
          {:else}
            <span class="day none" class:between={between(day)} data-day={day.at}><b>{day.number}</b></span>
          {/if}
        {/each}
      </div>
    </section>
  {/each}
</div>
<Backfill timezone={runs.zone.name} bind:this={backfill} ondone={() => runs.touch()} />

<style>
  .hint {
    margin-bottom: calc(-1 * var(--gap-2));
  }
  .months {
    /* The newest month comes first in the page, but at the right of older ones. */
    display: flex;
    flex-flow: row-reverse wrap;
    justify-content: flex-end;
    gap: var(--gap-5) var(--gap-6);
    user-select: none;
  }
  section {
    flex: 0 1 calc(50% - var(--gap-6) / 2);
    min-width: min(420px, 100%);
  }
  h2 {
    margin-bottom: var(--gap-2);
  }
  .days {
    display: grid;
    grid-template-columns: repeat(7, minmax(0, 1fr));
    gap: 4px;
  }
  .weekday {
    font-size: var(--small);
    color: var(--soft);
  }
  .day {
    display: grid;
    align-content: space-between;
    height: 54px;
    padding: 5px 7px;
    overflow: hidden;
    border-radius: var(--round);
    font-size: var(--small);
    line-height: 16px;
    white-space: nowrap;
    color: var(--tone);
    background: var(--tone-soft);
    font-variant-numeric: tabular-nums;
  }
  a.day:hover {
    text-decoration: none;
    box-shadow: inset 0 0 0 1.5px var(--tone-fill);
  }
  .none {
    color: var(--soft);
    background: none;
    border: 1px solid var(--line-soft);
  }
  b {
    font-weight: 500;
  }
  .between {
    box-shadow: inset 0 0 0 2px var(--accent);
  }
  @media (max-width: 720px) {
    .hint {
      display: none;
    }
    .day {
      padding: 4px;
    }
    .text {
      display: none;
    }
  }
</style>
