<script>
  /** @import { OverviewEnded } from '../base/api.js' */
  import Chart from '../base/Chart.svelte';
  import { about } from '../base/format.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { times } from '../base/times.svelte.js';

  // The finished tasks over time. Dragging over a peak shows only that time in
  // all lists. ended has the same numbers as the sentence above the chart.
  // Revoked tasks are left out, because the statistics count only some of them.
  /** @type {{history: any, ended: OverviewEnded}} */
  let { history, ended } = $props();

  const STATES = [
    ['Failed', 'failure', 'failure'],
    ['Succeeded', 'success', 'success'],
  ];
  const series = $derived(
    history.all &&
      STATES.map(([name, tone, key]) => ({ name, tone, values: history.column(key), sum: about(ended[key]) })),
  );
</script>

<div>
  {#if history.all}
    <Chart
      title="Finished tasks"
      at={history.at}
      {series}
      bars
      height={132}
      onselect={(from, to) => times.fix(from, to)}
    />
  {:else if history.fault}
    <p class="fault" role="alert">{history.fault}</p>
  {:else}
    <Skeleton rows={1} height={132} />
  {/if}
</div>

<style>
  div {
    min-height: 156px;
  }
</style>
