<script>
  import { count, many, span } from '../base/format.js';
  import Menu from '../base/Menu.svelte';
  import { route } from '../base/route.svelte.js';
  import { label, tone } from '../base/states.js';
  import Time from '../base/Time.svelte';
  import { times } from '../base/times.svelte.js';
  import { took } from '../workflows/dates.js';
  import { scheduleActions } from './actions.js';
  import { marksOf, timesOf } from './lanes.js';

  // A line for each schedule, from 24 hours ago to 24 hours from now: what ran,
  // and what comes.
  let { sorted, runs, start, end, heaps, ondone, onedit } = $props();

  const HOUR = 3_600_000;
  // Width of a label in pixels.
  const LABEL = 64;
  const percent = (x) => `${(x * 100).toFixed(3)}%`;

  const byName = $derived.by(() => {
    const all = new Map();
    for (const r of runs) all.set(r.schedule, [...(all.get(r.schedule) ?? []), r]);
    return all;
  });
  let width = $state(900);
  const step = $derived([3, 4, 6, 12].find((h) => (width * h) / 48 > LABEL) * HOUR);
  const ticks = $derived.by(() => {
    const all = [];
    // Whole hours of the chosen time zone.
    const first = start - (start % HOUR) + HOUR;
    const shift = (Number(times.clock(first).slice(0, 2)) * HOUR) % step;
    for (let t = first + ((step - shift) % step); t < end; t += step) all.push({ t, x: (t - start) / (end - start) });
    return all;
  });
  // The label "Now" needs room, too.
  const free = (x) => Math.abs(x - 0.5) * width > LABEL * 0.8;
  const tall = (heap, list) => Math.max(12, (heap.count / Math.max(...list.map((h) => h.count))) * 100);

  const text = (m) =>
    [
      times.at(m.run.created_at),
      label(m.run.state),
      m.run.finished_at && span(took(m.run)),
      m.count > 1 && `the worst of ${many(m.count, 'run')}`,
      m.run.error?.message,
    ]
      .filter(Boolean)
      .join(', ');
  const summary = (s, own = []) =>
    `${s.name}: ${many(own.length, 'run')} in the last 24 hours, ${own.filter((r) => r.state === 'failed').length} failed`;

  // The marks are too small for links of their own. The schedule's panel has a
  // link for each run.
  function open(event) {
    const mark = event.target.closest('[data-run]');
    if (mark) route.go('runs', mark.dataset.run);
  }
</script>

<div class="lanes">
  <div class="axis" aria-hidden="true">
    <div class="scale" bind:clientWidth={width}>
      {#each ticks as { t, x } (t)}{#if free(x)}<span style:left={percent(x)}>
            {times.clock(t) === '00:00' ? times.day(t).split(' ').slice(0, 2).join(' ') : times.clock(t)}
          </span>{/if}{/each}
      <b>Now</b>
    </div>
  </div>
  <div class="plot" aria-hidden="true">
    {#each ticks as { t, x } (t)}<i class:midnight={times.clock(t) === '00:00'} style:left={percent(x)}></i>{/each}
    <i class="now"></i>
  </div>
  <ul>
    {#each sorted as s (s.name)}
      {@const marks = marksOf(byName.get(s.name) ?? [], start, end)}
      {@const { next, on } = timesOf(s, start, end)}
      <li class:paused={s.paused} aria-current={s.name === route.id ? 'true' : undefined}>
        <span class="name">
          <a class="quiet cut" href={route.href('schedules', s.name)}>{s.name}</a>{#if s.paused}<span class="tag">
              Paused
            </span>{/if}{#if s.missed}<span
              class="tag t-retry"
              title="Runs that were missed while the cluster was down"
            >
              {count(s.missed)} missed
            </span>{/if}{#if s.last_error}<span class="tag t-failure" title={s.last_error}>Cannot start</span>{/if}
        </span>
        <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
        <span class="line" role="img" aria-label={summary(s, byName.get(s.name))} onclick={open}>
          {#each marks as m (m.run.id)}<i
              class="run t-{tone(m.state)}"
              data-run={m.run.id}
              title={text(m)}
              style:left={percent(m.at)}
              style:width="max(7px, {percent(m.to - m.at)})"
            ></i>{/each}
          {#each next as n (n.time)}<i class="next" title={times.at(n.time)} style:left={percent(n.at)}></i>{/each}
          {#if on}<i class="on" title="More runs follow" style:left="calc({percent(next.at(-1).at)} + 9px)"></i>{/if}
        </span>
        <span class="soon soft">
          {#if s.next_fires?.length && !s.paused}<Time at={s.next_fires[0]} />{:else}–{/if}
        </span>
        <Menu label="Actions for {s.name}" items={scheduleActions(s, ondone, onedit)} />
      </li>
    {/each}
    {#each Object.entries(heaps) as [name, list] (name)}
      {#if list.length}
        <li>
          <span class="name">
            <a class="quiet" href={route.href('tasks', '', { state: name === 'Retries' ? 'retry' : 'pending' })}>
              {name === 'Retries' ? 'Retries' : 'Delayed tasks'}
            </a>
          </span>
          <span
            class="line"
            role="img"
            aria-label="{name}: {many(
              list.reduce((n, h) => n + h.count, 0),
              'task',
            )} in the next 24 hours"
          >
            {#each list as h (h.at)}<i
                class="heap t-{name === 'Retries' ? 'retry' : 'waiting'}"
                title="{many(h.count, 'task')}, {times.at(h.time)}"
                style:left={percent(h.at)}
                style:width="calc({percent(h.width)} - 2px)"
                style:height="{tall(h, list)}%"
              ></i>{/each}
          </span>
          <span class="soon soft">{count(list.reduce((n, h) => n + h.count, 0))} in 24 h</span>
          <span></span>
        </li>
      {/if}
    {/each}
  </ul>
</div>

<style>
  .lanes {
    --names: 200px;
    --end: 116px;
    position: relative;
  }
  .axis {
    padding: 0 var(--end) 0 var(--names);
    border-bottom: 1px solid var(--line);
  }
  .scale {
    position: relative;
    height: 28px;
    line-height: 28px;
    font-size: var(--small);
    white-space: nowrap;
    color: var(--soft);
    font-variant-numeric: tabular-nums;
  }
  .scale span,
  .scale b {
    position: absolute;
    transform: translateX(-50%);
  }
  .scale b {
    left: 50%;
    padding: 0 6px;
    font-weight: 600;
    color: var(--accent);
    background: var(--surface);
  }
  .plot {
    position: absolute;
    inset: 29px var(--end) 0 var(--names);
  }
  .plot i {
    position: absolute;
    top: 0;
    bottom: 0;
    border-left: 1px solid var(--line-soft);
  }
  .plot .midnight {
    border-color: var(--line-strong);
  }
  .plot .now {
    left: 50%;
    border-left: 2px solid var(--accent);
  }
  ul {
    position: relative;
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: grid;
    grid-template-columns: var(--names) minmax(0, 1fr) 84px 32px;
    align-items: center;
    min-height: 40px;
    border-bottom: 1px solid var(--line-soft);
  }
  li:hover {
    background: color-mix(in srgb, var(--hover) 60%, transparent);
  }
  li[aria-current] {
    background: color-mix(in srgb, var(--selected) 80%, transparent);
  }
  .name {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
    min-width: 0;
    padding-right: var(--gap-3);
    font-weight: 500;
  }
  .tag.t-failure {
    color: var(--tone);
    background: var(--tone-soft);
  }
  .line {
    position: relative;
    height: 24px;
  }
  .line i {
    position: absolute;
  }
  .run {
    top: 4px;
    height: 16px;
    border-radius: 3px;
    background: var(--tone-fill);
    box-shadow: 0 0 0 1px var(--surface);
    cursor: pointer;
  }
  .run:hover {
    background: var(--tone);
  }
  .next {
    top: 8px;
    width: 8px;
    height: 8px;
    margin-left: -4px;
    border-radius: 50%;
    background: var(--surface);
    box-shadow: inset 0 0 0 1.5px var(--soft);
  }
  .on {
    top: 11px;
    right: 0;
    height: 2px;
    background: repeating-linear-gradient(90deg, var(--line-strong) 0 2px, transparent 2px 8px);
  }
  .heap {
    bottom: 0;
    border-radius: 2px;
    background: var(--tone-fill);
  }
  .soon {
    text-align: right;
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }
  .paused .name a {
    color: var(--soft);
  }
  @media (max-width: 720px) {
    .lanes {
      --names: 0px;
      --end: 0px;
    }
    li {
      grid-template: 'name soon menu' 32px 'line line line' 30px / minmax(0, 1fr) auto 36px;
      padding-bottom: 4px;
    }
    .name {
      grid-area: name;
    }
    .line {
      grid-area: line;
    }
    .soon {
      grid-area: soon;
    }
  }
</style>
