<script>
  import { count, span } from '../base/format.js';
  import Page from '../base/Page.svelte';
  import { route } from '../base/route.svelte.js';
  import { Capacity } from './capacity.svelte.js';
  import Pools from './Pools.svelte';
  import QueuePanel from './QueuePanel.svelte';
  import Queues from './Queues.svelte';
  import Servers from './Servers.svelte';
  import Workers from './Workers.svelte';

  const capacity = new Capacity();
  $effect(() => capacity.start());

  const queue = $derived(route.id && capacity.queues.data?.find((q) => q.name === route.id));
  const fault = $derived(capacity.queues.fault || capacity.workers.fault || capacity.cluster.fault);
</script>

<div class="split">
  <div class="view">
    <Page title="Queues and workers">
      {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
      {#if capacity.workers.data && capacity.queues.data}
        <dl>
          <div>
            <dt>Busy slots</dt>
            <dd>{count(capacity.busy)}{' '}<span>of {count(capacity.slots)}</span></dd>
          </div>
          <div>
            <dt>Ready to start</dt>
            <dd>
              <a class="quiet" href={route.href('tasks', '', { state: 'pending,retry' })}>{count(capacity.waiting)}</a>
            </dd>
          </div>
          <div>
            <dt>Longest wait</dt>
            <dd>{capacity.oldest ? span(capacity.oldest * 1000) : '–'}</dd>
          </div>
          <div>
            <dt>Workers</dt>
            <dd>{count(capacity.alive.length)}</dd>
          </div>
        </dl>
      {/if}
      <Queues {capacity} />
      <Workers {capacity} />
      <Servers {capacity} />
      <Pools {capacity} />
    </Page>
  </div>
  {#if queue}
    {#key queue.name}<QueuePanel
        {queue}
        flow={capacity.flows.get(queue.name)}
        ondone={() => capacity.queues.touch()}
        onclose={() => route.go('queues')}
      />{/key}
  {/if}
</div>

<style>
  .view {
    overflow: auto;
  }
  .view :global(section + section) {
    margin-top: var(--gap-5);
  }
  dl {
    display: flex;
    flex-wrap: wrap;
    gap: var(--gap-4) var(--gap-7);
    margin: 0 0 var(--gap-3);
  }
  dt {
    font-size: var(--small);
    color: var(--soft);
  }
  dd {
    margin: 0;
    font-size: var(--display);
    line-height: 36px;
    font-weight: 600;
    letter-spacing: -0.02em;
    font-variant-numeric: tabular-nums;
  }
  dd span {
    color: var(--faint);
  }
  @container place (max-width: 640px) {
    dl {
      display: grid;
      grid-template-columns: repeat(2, 1fr);
      gap: var(--gap-3);
    }
  }
</style>
