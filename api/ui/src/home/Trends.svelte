<script>
  import Chart from '../base/Chart.svelte';
  import { span } from '../base/format.js';
  import { times } from '../base/times.svelte.js';

  // How long attempts waited and ran. Each counts at its end, so their sum does not tell how many slots were busy.
  let { history } = $props();

  const lines = (key) => [
    { name: 'p50 ≈', tone: 'running', values: history.column(key, 'p50'), sum: span(history.total[key]?.p50) || '–' },
    {
      name: 'p95 ≈',
      tone: 'running',
      faint: true,
      values: history.column(key, 'p95'),
      sum: span(history.total[key]?.p95) || '–',
    },
  ];
  const total = $derived([
    {
      name: 'finished attempts',
      tone: 'success',
      values: history.all?.map((b) => b.busy_ms || null),
      sum: span(history.total.busy_ms || null) || '–',
    },
  ]);
  const onselect = (from, to) => times.fix(from, to);
</script>

{#if history.all}
  <div>
    <Chart title="Wait time per attempt" at={history.at} series={lines('wait_ms')} format={span} {onselect} />
    <Chart title="Run time per attempt" at={history.at} series={lines('run_ms')} format={span} {onselect} />
    <Chart title="Total run time" at={history.at} series={total} format={span} {onselect} />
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
