<script>
  /** @import { Queue } from '../base/api.js' */
  import Chart from '../base/Chart.svelte';
  import { client } from '../base/client.svelte.js';
  import { brief, many, rate, span } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Menu from '../base/Menu.svelte';
  import Panel from '../base/Panel.svelte';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import Time from '../base/Time.svelte';
  import { toasts } from '../base/toasts.svelte.js';
  import { queueActions, replay } from './actions.js';

  // One queue: its flow, its limit and its dead letters.
  /** @type {{queue: Queue, flow: any, ondone: Function, onclose: Function}} */
  let { queue, flow, ondone, onclose } = $props();

  const path = $derived(/** @type {const} */ (`queues/${encodeURIComponent(queue.name)}`));
  const dead = new Live((signal) => client.get(`${path}/dead`, { limit: 100 }, signal), { every: 10_000 });
  $effect(() => dead.start());

  let busy = $state(false);
  let fault = $state('');

  async function limit(event) {
    event.preventDefault();
    const text = String(new FormData(event.target).get('rate')).trim();
    busy = true;
    fault = '';
    try {
      await client.put(path, { rate_limit: text });
      toasts.show(text ? `${queue.name} is limited to ${text}` : `${queue.name} has no rate limit`);
      ondone();
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }

  function done() {
    dead.touch();
    ondone();
  }
</script>

<Panel
  label="Queue"
  title={queue.name}
  subtitle="{many(queue.pending, 'task')} ready, {queue.running} running{queue.oldest_seconds
    ? `, the oldest has waited ${span(queue.oldest_seconds * 1000)}`
    : ''}"
  state={queue.paused ? 'paused' : undefined}
  {onclose}
>
  {#snippet actions()}
    <a class="button small" href={route.href('tasks', '', { queue: queue.name })}>Show tasks</a>
    <Menu label="Actions for the queue" items={queueActions(queue, ondone)} />
  {/snippet}
  {#if flow}
    <Chart
      title="Tasks in the last hour"
      at={flow.at}
      format={rate}
      series={[
        { name: 'Arrived', tone: 'waiting', values: flow.arrived, sum: rate(flow.hour.arrived) },
        { name: 'Finished', tone: 'success', values: flow.ended, sum: rate(flow.hour.ended) },
      ]}
    />
  {/if}
  <form onsubmit={limit}>
    <label for="rate">Rate limit</label>
    <div class="buttons">
      <input
        id="rate"
        name="rate"
        value={queue.rate_limit ?? ''}
        placeholder="No limit. Example: 60/m"
        autocomplete="off"
      />
      <button disabled={busy}>Save</button>
    </div>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
  </form>
  <Section title="Dead letters" count={queue.dead}>
    {#snippet actions()}
      {#if queue.dead}<button class="small" onclick={() => replay(queue, undefined, done)}>Retry all</button>{/if}
    {/snippet}
    <ul>
      {#each dead.data?.items ?? [] as t (t.id)}
        <li>
          <div>
            <a class="quiet" href={route.href('tasks', t.id)}>{t.task}</a>
            <p class="soft small cut">
              {t.error?.message ?? brief(t.id)} · <Time at={t.finished_at ?? t.created_at} />
            </p>
          </div>
          <button class="small" aria-label="Retry {brief(t.id)}" onclick={() => replay(queue, [t.id], done)}>
            Retry
          </button>
        </li>
      {:else}
        <li class="soft">{dead.fault || (dead.data ? 'This queue has no dead letters.' : 'Loading …')}</li>
      {/each}
    </ul>
    {#if dead.data?.next_cursor}<p class="soft small">Showing the newest {dead.data.items.length}.</p>{/if}
  </Section>
</Panel>

<style>
  form {
    display: grid;
    gap: 4px;
  }
  label {
    font-weight: 500;
  }
  input {
    width: 180px;
  }
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: flex;
    align-items: center;
    gap: var(--gap-3);
    padding: 10px 0;
    border-bottom: 1px solid var(--line-soft);
  }
  li div {
    flex: 1;
    min-width: 0;
  }
</style>
