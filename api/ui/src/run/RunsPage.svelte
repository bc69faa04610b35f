<script>
  import { untrack } from 'svelte';
  import Flow from '@lucide/svelte/icons/workflow';
  import { client } from '../base/client.svelte.js';
  import Empty from '../base/Empty.svelte';
  import { errorText, KINDS, span } from '../base/format.js';
  import More from '../base/More.svelte';
  import Page from '../base/Page.svelte';
  import { Pages } from '../base/pages.svelte.js';
  import { route } from '../base/route.svelte.js';
  import RunButton from '../base/RunButton.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import State from '../base/State.svelte';
  import StateFilter from '../base/StateFilter.svelte';
  import { label, runEnded, runState, tone } from '../base/states.js';
  import { changes } from '../base/stream.svelte.js';
  import Time from '../base/Time.svelte';
  import { times } from '../base/times.svelte.js';
  import { took } from '../workflows/dates.js';
  import StartRun from '../workflows/StartRun.svelte';
  import RunPage from './RunPage.svelte';

  const STATES = ['', 'failed', 'queued', 'running', 'success', 'cancelled'];

  const runs = new Pages('runs');
  const filter = $derived({ state: route.query.run, kind: route.query.kind, workflow: route.query.workflow });
  const any = $derived(filter.state || filter.kind || filter.workflow);
  // Child workflows and child tasks have runs of their own, which would hide all
  // others. A workflow can consist of child runs only.
  const parts = $derived(Boolean(filter.workflow || route.query.parts));
  const set = (change) => route.go('runs', '', change, true);

  // Other pages count unfinished runs of any age.
  const anyAge = $derived(filter.state && !runEnded(filter.state) && !route.query.range && !route.query.since);
  $effect(() => {
    const query = { ...(!anyAge && times.query), ...filter, modules: true, top_level: parts ? undefined : true };
    (route.namespace, client.token);
    if (route.id) return undefined;
    untrack(() => runs.show(query));
    const off = changes.on({ events: (list) => list.some((s) => s.runs?.length) && runs.touch(), reset: runs.touch });
    return () => {
      off();
      runs.stop();
    };
  });

  const states = $derived(
    STATES.map((state) => ({
      text: state ? label(state) : 'All',
      tone: state && tone(state),
      href: route.href('runs', '', { run: state }),
      current: state === (filter.state ?? ''),
    })),
  );

  let start = $state();

  const name = (r) =>
    r.workflow ?? (r.calls?.length ? `${r.calls.slice(0, 2).join(', ')}${r.calls.length > 2 ? ', …' : ''}` : r.kind);
  // How a run came about: the kind of a canvas, or who started a workflow.
  const origin = (r) => (r.workflow ? ['backfill', 'manual'].find((t) => t === r.type) : r.kind);
  const reason = (r) =>
    r.error
      ? `${r.failed_node ? `${r.failed_node}: ` : ''}${errorText(r.error)}`
      : r.rejected
        ? `Rejected in ${r.rejected.join(', ')}`
        : '';
</script>

{#if route.id}
  {#key route.id + route.namespace}
    <RunPage id={route.id} />
  {/key}
{:else}
  <Page
    title={filter.workflow ? `Runs of ${filter.workflow}` : 'Runs'}
    up={filter.workflow && { text: filter.workflow, href: route.href('workflows', filter.workflow) }}
    wide
  >
    {#snippet actions()}
      <RunButton noun="workflow" load={() => client.all('workflows')} onpick={({ name }) => start.ask(name)} />
    {/snippet}
    <StateFilter {states} />
    <form class="buttons" role="search" aria-label="Filter runs" onsubmit={(e) => e.preventDefault()}>
      <select aria-label="Kind" value={filter.kind ?? ''} onchange={(e) => set({ kind: e.currentTarget.value })}>
        <option value="">All kinds</option>
        {#each KINDS as k (k)}<option value={k}>{k}</option>{/each}
      </select>
      {#if anyAge}<span class="soft small">All time</span>{/if}
      {#if !filter.workflow}<label>
          <input
            type="checkbox"
            checked={parts}
            onchange={(e) => set({ parts: e.currentTarget.checked ? 'all' : '' })}
          />Include child runs
        </label>{/if}
    </form>
    {#if runs.fault}<p class="fault" role="alert">{runs.fault}</p>{/if}
    {#if runs.items.length}
      <table class="cards">
        <thead>
          <tr><th>Run</th><th>State</th><th>Date</th><th class="n">Duration</th><th>Reason</th><th>Created</th></tr>
        </thead>
        <tbody>
          {#each runs.items as r (r.id)}
            <tr>
              <td class="name">
                <a class="quiet" href={route.href('runs', r.id)}>{name(r)}</a>{#if origin(r)}<span class="tag">
                    {origin(r)}
                  </span>{/if}{#if r.cleared}<span class="tag">retried</span>{/if}
              </td>
              <td><State state={runState(r)} /></td>
              <td class="soft date">{r.logical_date ? times.runDate(r) : ''}</td>
              <td class="n soft duration">{r.state === 'queued' ? '' : span(took(r, times.now))}</td>
              <td class="reason" class:rejected={!r.error} data-label="Reason">
                <span class="cut" title={reason(r)}>{reason(r)}</span>
              </td>
              <td class="soft"><Time at={r.created_at} /></td>
            </tr>
          {/each}
        </tbody>
      </table>
      <More list={runs} />
    {:else if runs.loading && !runs.fault}
      <Skeleton rows={10} />
    {:else if runs.more || runs.rest}
      <p class="soft">No recent runs match. Older ones were not searched.</p>
      {#if runs.more}<More list={runs} />{/if}
    {:else if !runs.fault}
      <Empty
        icon={Flow}
        title={any ? 'No runs match' : 'No runs in this time range'}
        text={any
          ? 'No run in this time range matches the filters.'
          : 'Start a workflow, submit a canvas, or choose a longer time range.'}
      >
        {#if any}<button onclick={() => set({ run: '', kind: '', workflow: '' })}>Clear filters</button>{:else}<a
            class="button main"
            href={route.href('workflows')}
          >
            Start a workflow
          </a>{/if}
      </Empty>
    {/if}
  </Page>
  <StartRun bind:this={start} />
{/if}

<style>
  label {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
    margin-left: auto;
    color: var(--soft);
  }
  .name a {
    font-weight: 500;
  }
  .tag {
    margin-left: var(--gap-2);
  }
  .reason {
    width: 36%;
    max-width: 0;
    color: var(--failure);
  }
  .reason span {
    display: block;
  }
  @container place (max-width: 640px) {
    .duration {
      display: none;
    }
    .date,
    .reason {
      order: 1;
      grid-column: 1 / -1;
      width: auto;
      max-width: none;
    }
  }
  .reason.rejected {
    color: var(--retry);
  }
</style>
