<script>
  import Inbox from '@lucide/svelte/icons/inbox';
  import Empty from '../base/Empty.svelte';
  import { about, count, span } from '../base/format.js';
  import Menu from '../base/Menu.svelte';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import { queueActions } from './actions.js';
  import Spark from './Spark.svelte';

  // The queues with their backlog, and whether it shrinks.
  /** @type {{capacity: import('./capacity.svelte.js').Capacity}} */
  let { capacity } = $props();

  const queues = $derived(capacity.queues.data);
  const most = $derived(Math.max(1, ...(queues ?? []).map((q) => q.pending)));
  const done = () => capacity.queues.touch();

  function clears(queue, flow) {
    if (!queue.pending) return '';
    if (queue.paused) return 'Paused';
    const ms = capacity.trends.emptyIn(queue, flow?.last);
    if (ms < 0) return 'Growing';
    return ms === Infinity ? 'Steady' : `Empty in about ${span(ms).replace(/ \d+ s$/, '')}`;
  }
</script>

<Section title="Queues" count={queues?.length}>
  {#if queues?.length}
    <table class="cards">
      <thead>
        <tr>
          <th>Queue</th><th>Ready</th><th class="n">Running</th><th class="spare">Arrived and finished</th><th
            class="n"
          >
            Last hour
          </th><th class="n">Trend</th><th class="n">Dead letters</th><th class="menu-cell">
            <span class="unseen">Actions</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {#each queues as q (q.name)}
          {@const flow = capacity.flows.get(q.name)}
          {@const empty = clears(q, flow)}
          <tr aria-current={route.id === q.name ? 'true' : undefined}>
            <td>
              <a class="quiet name" href={route.href('queues', q.name)}>{q.name}</a>{#if q.paused}<span
                  class="tag t-retry"
                >
                  Paused
                </span>{/if}{#if q.rate_limit}<span class="tag">{q.rate_limit}</span>{/if}
            </td>
            <td data-label="Ready">
              <a class="quiet backlog" href={route.href('tasks', '', { queue: q.name, state: 'pending,retry' })}>
                <b>{about(q.pending)}</b><span><i style:width="{(q.pending / most) * 100}%"></i></span>
              </a>
            </td>
            <td class="n" data-label="Running">{count(q.running)}</td>
            <td class="spare spark" data-label="By minute">
              <Spark
                lines={[flow?.arrived, flow?.ended]}
                label="{q.name}: tasks that arrived and finished per minute"
              />
            </td>
            <td class="n" data-label="Last hour">
              {#if flow}{about(flow.hour.arrived)} <span class="soft">in</span>
                {about(flow.hour.ended)} <span class="soft">out</span>{/if}
            </td>
            <td class="n" class:warn={empty === 'Growing'} data-label="Trend">{empty || '–'}</td>
            <td class="n" data-label="Dead letters">
              {#if q.dead}<a class="dead" href={route.href('queues', q.name)}>{count(q.dead)}</a>{:else}–{/if}
            </td>
            <td class="menu-cell"><Menu label="Actions for {q.name}" items={queueActions(q, done)} /></td>
          </tr>
        {/each}
      </tbody>
    </table>
  {:else if queues}
    <Empty icon={Inbox} title="No queues yet" text="A queue is created when you submit the first task to it." />
  {:else if !capacity.queues.fault}
    <Skeleton rows={4} />
  {/if}
</Section>

<style>
  .name {
    font-weight: 500;
  }
  .tag {
    margin-left: var(--gap-2);
  }
  .tag.t-retry {
    color: var(--tone);
    background: var(--tone-soft);
  }
  .backlog {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
  }
  .backlog:hover {
    text-decoration: none;
  }
  b {
    min-width: 36px;
    font-weight: 500;
    text-align: right;
    font-variant-numeric: tabular-nums;
  }
  .backlog span {
    width: 88px;
    height: 8px;
  }
  i {
    display: block;
    height: 100%;
    border-radius: 2px;
    background: var(--waiting-fill);
  }
  .warn {
    color: var(--retry);
  }
  .dead {
    color: var(--failure);
  }
  /* A phone only has room for the numbers. */
  @container place (max-width: 640px) {
    b {
      min-width: 0;
    }
    .backlog span,
    td.spark[data-label] {
      display: none;
    }
  }
</style>
