<script>
  import Play from '@lucide/svelte/icons/play';
  import { client } from '../base/client.svelte.js';
  import { timezoneOf } from '../base/cron.js';
  import { when } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Menu from '../base/Menu.svelte';
  import Page from '../base/Page.svelte';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import State from '../base/State.svelte';
  import { label, runState } from '../base/states.js';
  import Tabs from '../base/Tabs.svelte';
  import { times } from '../base/times.svelte.js';
  import Source from '../modules/Source.svelte';
  import { workflowActions } from './actions.js';
  import Backfill from './Backfill.svelte';
  import { lastEnded } from './dates.js';
  import Definition from './Definition.svelte';
  import GraphTab from './GraphTab.svelte';
  import { planOf } from './plan.js';
  import { Runs } from './runs.svelte.js';
  import RunsTab from './RunsTab.svelte';
  import ScheduleTab from './ScheduleTab.svelte';
  import StartRun from './StartRun.svelte';
  import Trends from './Trends.svelte';

  let { name } = $props();

  // An unchanged definition stays the same object, so that it is not drawn again.
  let known;
  const workflow = new Live(
    async (signal) => {
      const got = await client.exact(`workflows/${encodeURIComponent(name)}`, {}, signal);
      if (known?.version === got.version)
        Object.assign(got, { definition: known.definition, upstream: known.upstream });
      return (known = got);
    },
    { wakes: (s) => s.runs?.length },
  );
  $effect(() => workflow.start());
  // svelte-ignore state_referenced_locally
  const runs = new Runs(name);
  $effect(() => runs.start());

  let start = $state();
  let backfill = $state();

  const w = $derived(workflow.data);
  const definition = $derived(w?.definition);
  const upstream = $derived(w?.upstream);
  const plan = $derived(definition && planOf({ definition, upstream }));
  const VIEWS = $derived({
    runs: 'Runs',
    graph: 'Graph',
    trends: 'Trends',
    ...(w?.module && { source: 'Source' }),
    definition: 'Definition',
    schedule: 'Schedule',
  });
  const shown = $derived(route.query.view in VIEWS ? route.query.view : 'runs');
  const views = $derived(
    Object.entries(VIEWS).map(([v, text]) => ({
      name: v,
      text,
      href: route.href('workflows', name, { view: v === 'runs' ? '' : v }),
    })),
  );
  const last = $derived(lastEnded(runs.items));
  $effect(() => {
    if (plan && shown === 'runs') runs.detail(plan);
  });
  const schedule = $derived(definition?.schedule && when(definition.schedule));
</script>

<div class="view">
  <Page wide title={name} text={w?.description} up={{ text: 'Workflows', href: route.href('workflows') }}>
    {#snippet actions()}
      {#if w}
        {#if schedule}<button onclick={() => backfill.ask(name)}>Backfill</button>{/if}
        <button class="main" onclick={() => start.ask(name)}><Play />Run</button>
        <Menu
          label="Actions for the workflow"
          items={workflowActions(w, workflow.refresh, () => route.go('workflows'))}
        />
      {/if}
    {/snippet}
    {#snippet tabs()}
      {#if w}
        <p class="facts">
          {#if w.paused}<span><span class="tag t-retry">Paused</span></span>{/if}
          {#if last}<a class="quiet" href={route.href('runs', last.id, { node: last.failed_node })}>
              <State state={runState(last)} text="Last run: {label(runState(last))} {times.ago(last.finished_at)}" />
            </a>{/if}
          {#if schedule}<a class="quiet" href={route.href('workflows', name, { view: 'schedule' })}>{schedule}</a>{/if}
          {#if w.running}<a class="quiet" href={route.href('runs', '', { workflow: name, run: 'running' })}>
              {w.running} running
            </a>{/if}
          {#if w.queued}<a class="quiet" href={route.href('runs', '', { workflow: name, run: 'queued' })}>
              {w.queued} queued
            </a>{/if}
        </p>
      {/if}
      <Tabs label="Views" tabs={views} current={shown} />
    {/snippet}
    {#if workflow.fault || runs.fault}<p class="fault" role="alert">{workflow.fault || runs.fault}</p>{/if}
    {#if plan}
      {#if shown === 'runs'}
        <RunsTab {plan} {runs} onstart={() => start.ask(name)} />
      {:else if shown === 'graph'}
        <GraphTab {plan} version={w.version} {runs} />
      {:else if shown === 'trends'}
        <Trends {runs} />
      {:else if shown === 'source'}
        <Source name={w.module} find={name} />
      {:else if shown === 'definition'}
        <Definition workflow={w} />
      {:else}
        <ScheduleTab workflow={w} ondone={workflow.refresh} />
      {/if}
    {:else if !workflow.fault}
      <Skeleton rows={8} />
    {/if}
  </Page>
</div>
<StartRun bind:this={start} />
<Backfill timezone={timezoneOf(definition?.schedule)} bind:this={backfill} ondone={runs.touch} />

<style>
  .view {
    height: 100%;
    overflow: auto;
  }
  .facts {
    display: flex;
    flex-wrap: wrap;
    gap: 2px var(--gap-2);
    margin-top: -10px;
    color: var(--soft);
  }
  .facts > :not(:last-child)::after {
    content: '·';
    margin-left: var(--gap-2);
    color: var(--faint);
  }
  .t-retry {
    color: var(--tone);
    background: var(--tone-soft);
  }
</style>
