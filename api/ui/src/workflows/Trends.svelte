<script>
  import { client } from '../base/client.svelte.js';
  import Empty from '../base/Empty.svelte';
  import { many, span } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { runEnded, tone } from '../base/states.js';
  import { trendsOf } from './trends.js';

  // How long each node took in the last runs, slowest node first.
  let { runs } = $props();

  const LAST = 30; // runs
  const ABREAST = 4; // requests at a time
  const ROWS = 100;
  // A change below this share is normal.
  const NOTABLE = 0.25;

  let read = $state.raw();
  let fault = $state('');
  const wanted = $derived(runs.dates.filter((d) => runEnded(d.run.state)).slice(-LAST));

  // A finished run is read again only after a retry.
  const known = new Map();
  $effect(() => {
    const abort = new AbortController();
    if (!runs.loading) load(wanted, abort.signal);
    return () => abort.abort();
  });

  async function load(dates, signal) {
    const open = dates.filter((d) => known.get(d.run.id)?.end !== d.run.finished_at);
    const next = async () => {
      for (let d = open.shift(); d && !signal.aborted; d = open.shift()) {
        const got = await client.get(`runs/${encodeURIComponent(d.run.id)}`, {}, signal);
        known.set(d.run.id, { id: d.run.id, at: d.at, end: d.run.finished_at, tasks: got.tasks ?? {} });
        if (!signal.aborted) read = dates.map((d) => known.get(d.run.id)).filter(Boolean);
      }
    };
    try {
      await Promise.all(Array.from({ length: ABREAST }, next));
      if (!signal.aborted) [read, fault] = [dates.map((d) => known.get(d.run.id)).filter(Boolean), ''];
    } catch (f) {
      if (!signal.aborted) fault = f.message;
    }
  }

  const rows = $derived(read && trendsOf(read));
  // A usual duration has half of the height, so that a long one does not flatten
  // all others.
  const height = (ms, usual) => Math.min(100, Math.max(8, (ms / (usual || 1)) * 50));
  const longest = (r) => Math.max(...r.points.map((p) => p.ms));
  const of = $derived(new Map((read ?? []).map((r, i) => [r.id, i])));

  function open(event, row) {
    const bar = event.target.closest('[data-run]');
    if (bar) route.go('runs', bar.dataset.run, { node: row.node });
  }
</script>

{#if fault}<p class="fault" role="alert">{fault}</p>{/if}
{#if rows?.length}
  <table class="cards">
    <thead>
      <tr>
        <th>Step</th><th>Last {many(read.length, 'run')}</th><th class="n">Median duration</th><th class="n">
          Latest
        </th><th class="n">Change</th>
      </tr>
    </thead>
    <tbody>
      {#each rows.slice(0, ROWS) as r (r.node)}
        <tr>
          <td class="name">
            <a class="quiet" href={route.href('runs', r.points.at(-1).id, { node: r.node })}>{r.node}</a>
          </td>
          <td data-label="Recent runs">
            <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
            <span
              class="bars"
              role="img"
              aria-label="{r.node}: usually {span(r.usual) || 'no success'}, at most {span(longest(r))}"
              style:--runs={read.length}
              onclick={(e) => open(e, r)}
            >
              {#each r.points as p (p.id)}<span
                  class="t-{tone(p.state)}"
                  data-run={p.id}
                  title="{runs.zone.date(p.at)}: {span(p.ms)}"
                  style:grid-column={of.get(p.id) + 1}
                >
                  <i style:height="{height(p.ms, r.usual)}%"></i>
                </span>{/each}
            </span>
          </td>
          <td class="n" data-label="Median">{span(r.usual) || '–'}</td>
          <td class="n" data-label="Latest">{span(r.last) || '–'}</td>
          <td class="n soft" class:slow={r.change > NOTABLE} class:fast={r.change < -NOTABLE} data-label="Change">
            {Math.abs(r.change) < 0.05 ? '–' : `${r.change > 0 ? '+' : '−'}${Math.round(Math.abs(r.change) * 100)} %`}
          </td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if rows.length > ROWS}<p class="soft">Showing the slowest {ROWS} of {rows.length} steps.</p>{/if}
{:else if rows || (!runs.loading && !wanted.length)}
  <Empty
    title="No durations to show"
    text="Trends appear once a run has finished. Runs with more than 1,000 steps are not included."
  />
{:else if !fault}
  <Skeleton rows={8} />
{/if}

<style>
  .name {
    font-weight: 500;
  }
  .bars {
    display: grid;
    grid-template-columns: repeat(var(--runs), minmax(3px, 36px));
    height: 32px;
    min-width: 240px;
  }
  .bars span {
    grid-row: 1;
    display: flex;
    align-items: end;
    padding: 0 1px;
    cursor: pointer;
  }
  i {
    width: 100%;
    border-radius: 2px;
    background: var(--tone-fill);
  }
  span:hover > i {
    background: var(--tone);
  }
  .slow {
    color: var(--retry);
  }
  .fast {
    color: var(--success);
  }
  @media (max-width: 720px) {
    td:has(.bars) {
      grid-column: 1 / -1;
    }
  }
</style>
