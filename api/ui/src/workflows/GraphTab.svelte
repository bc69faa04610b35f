<script>
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { label, runState } from '../base/states.js';
  import { times } from '../base/times.svelte.js';
  import { RunView } from '../run/run.svelte.js';
  import { timelineOf } from '../run/timeline.js';
  import Graph from './Graph.svelte';

  // The graph with the states of the newest run, or of another one. A node opens
  // in its run.
  let { plan, version, runs } = $props();

  const id = $derived(route.query.at || runs.dates.at(-1)?.run.id);
  let view = $state.raw();
  $effect(() => {
    const chosen = id && new RunView(id);
    view = chosen;
    return chosen?.start();
  });
  const run = $derived(view?.run);
  const rows = $derived(
    run ? timelineOf(run, view.tasks, Math.max(times.now, Date.parse(run.finished_at) || Date.now())).rows : [],
  );
  const href = (node) =>
    id
      ? route.href('runs', id, { node, view: 'graph' })
      : route.href('workflows', runs.workflow, { view: 'definition' });
</script>

{#if runs.dates.length}
  <label>
    Run
    <select value={id} onchange={(e) => route.go('workflows', runs.workflow, { at: e.currentTarget.value }, true)}>
      {#each runs.dates.toReversed() as d (d.at)}<option value={d.run.id}>
          {times.runDate(d.run)}, {label(runState(d.run))}
        </option>{/each}
    </select>
  </label>
{/if}
{#if run && run.version !== version}<p class="soft">
    This graph is version {version} of the definition. The run used version {run.version}.
  </p>{/if}
{#if run || !runs.dates.length}
  <Graph {plan} {rows} bundles={view?.bundles} {href} />
{:else}
  <Skeleton />
{/if}

<style>
  label {
    color: var(--soft);
  }
  select {
    margin-left: var(--gap-2);
    color: var(--ink);
  }
</style>
