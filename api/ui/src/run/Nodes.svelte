<script>
  import { client } from '../base/client.svelte.js';
  import { about } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { label, tone } from '../base/states.js';
  import Graph from '../workflows/Graph.svelte';
  import { planOf } from '../workflows/plan.js';
  import NodeTable from './NodeTable.svelte';
  import Timeline from './Timeline.svelte';

  // The nodes of a run as timeline, graph or table, with a filter that all three
  // share. Selecting a node selects it in all of them.
  let { view, timeline, shown } = $props();

  // With fewer nodes, a filter is of no use.
  const MANY = 12;

  let search = $state('');
  let plan = $state.raw();

  const run = $derived(view.run);
  const only = $derived(route.query.only);
  const states = $derived(
    [...Map.groupBy(timeline.rows, (r) => r.shown)].map(([state, rows]) => ({ state, count: rows.length })),
  );
  const rows = $derived(
    timeline.rows.filter((r) => (!only || r.shown === only) && r.node.toLowerCase().includes(search.toLowerCase())),
  );
  const href = (r) => (run.workflow ? route.href('runs', run.id, { node: r.node }) : route.href('tasks', r.task_id));

  // The workflow can be deleted while its runs are kept.
  $effect(() => {
    if (shown !== 'graph' || plan) return;
    client.exact(`runs/${encodeURIComponent(run.id)}/workflow`).then(
      (w) => (plan = planOf(w)),
      () =>
        (plan = planOf({
          definition: { tasks: Object.fromEntries(view.tasks.map((t) => [t.node, { task: t.task }])) },
          upstream: run.upstream,
        })),
    );
  });
</script>

{#if timeline.rows.length > MANY || only}
  <div class="filter" role="search" aria-label="Filter steps">
    <input
      type="search"
      aria-label="Find steps"
      placeholder="Find steps"
      bind:value={search}
      spellcheck="false"
      autocomplete="off"
    />
    {#each states as s (s.state)}
      <a
        class="button small t-{tone(s.state)}"
        class:on={s.state === only}
        href={route.href('runs', run.id, { only: s.state === only ? '' : s.state })}
        aria-current={s.state === only ? 'true' : undefined}
      >
        <i></i>{label(s.state)} <span>{about(s.count)}</span>
      </a>
    {/each}
  </div>
{/if}
{#if shown === 'timeline'}
  <Timeline {timeline} {rows} earlier={view.earlier} bundles={view.bundles} node={route.query.node} {href} />
{:else if shown === 'table'}
  <NodeTable {rows} start={timeline.start} bundles={view.bundles} node={route.query.node} {href} />
{:else if plan}
  <Graph
    {plan}
    {rows}
    all={timeline.rows}
    bundles={view.bundles}
    node={route.query.node}
    href={(n) => route.href('runs', run.id, { node: n })}
  />
{:else}
  <Skeleton />
{/if}
{#if !rows.length && shown !== 'graph'}<p class="soft">No steps match these filters.</p>{/if}

<style>
  .filter {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--gap-2);
  }
  input {
    width: 200px;
  }
  a {
    color: var(--soft);
  }
  .on {
    color: var(--ink);
    background: var(--selected);
    border-color: var(--accent);
  }
  i {
    width: 8px;
    height: 8px;
    border-radius: 50%;
    background: var(--tone-fill);
  }
  span {
    font-weight: 400;
    font-variant-numeric: tabular-nums;
  }
</style>
