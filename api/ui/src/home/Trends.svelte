<script>
  import Chart from '../base/Chart.svelte';
  import { span } from '../base/format.js';
  import { times } from '../base/times.svelte.js';

  // How long tasks waited and ran, and how many slots they used.
  let { history } = $props();

  const lines = (key) => [
    { name: 'p50', tone: 'running', values: history.column(key, 'p50'), sum: span(history.total[key]?.p50) || '–' },
    { name: 'p95', tone: 'running', faint: true, values: history.column(key, 'p95'), sum: span(history.total[key]?.p95) || '–' },
  ];
  const slots = (n) => (n >= 10 ? n.toFixed(0) : n && n < 0.1 ? n.toPrecision(1) : n.toFixed(1));
  const most = $derived(history.slots ? slots(Math.ceil(10 * Math.max(0, ...history.slots)) / 10) : '');
  const onselect = (from, to) => times.fix(from, to);
</script>

{#if history.all}
  <div>
    <Chart title="Waiting time" at={history.at} series={lines('wait_ms')} format={span} {onselect} />
    <Chart title="Run time" at={history.at} series={lines('run_ms')} format={span} {onselect} />
    <Chart title="Busy slots" at={history.at} series={[{ name: 'highest average', tone: 'success', values: history.slots, sum: most }]} format={slots} {onselect} />
  </div>
{/if}

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(280px, 1fr));
    gap: var(--gap-6) var(--gap-7);
    padding-top: var(--gap-5);
    border-top: 1px solid var(--line);
  }
</style>
