<script>
  import Chart from '../base/Chart.svelte';
  import { client } from '../base/client.svelte.js';
  import { Live } from '../base/live.svelte.js';
  import { buckets, column } from '../base/stats.js';
  import { times } from '../base/times.svelte.js';
  import { filter } from './filter.svelte.js';

  // The finished tasks over time, as a filter: drag to choose a range.
  const stats = new Live(
    (signal) => client.get('stats', { ...times.query, task: filter.own.task, queue: filter.own.queue }, signal),
    { every: 15_000 },
  );
  $effect(() => stats.start());

  const all = $derived(stats.data && buckets(stats.data));
  // The statistics know no other filters.
  const applies = $derived(Object.keys(filter.own).every((name) => ['state', 'task', 'queue'].includes(name)));
  const series = $derived(
    all && [
      { name: 'Failed', tone: 'failure', values: column(all, 'failure') },
      { name: 'Succeeded', tone: 'success', values: column(all, 'success') },
    ],
  );
</script>

<div>
  {#if all && applies}<Chart
      title="Finished tasks"
      at={all.map((b) => b.time)}
      {series}
      bars
      slim
      height={72}
      onselect={(from, to) => times.fix(from, to)}
    />{/if}
</div>

<style>
  div {
    height: 72px;
  }
  @media (max-width: 720px) {
    div {
      display: none;
    }
  }
</style>
