<script>
  import Again from '@lucide/svelte/icons/copy-plus';
  import Cancel from '@lucide/svelte/icons/circle-stop';
  import Pause from '@lucide/svelte/icons/pause';
  import Play from '@lucide/svelte/icons/play';
  import Retry from '@lucide/svelte/icons/rotate-cw';
  import Trash from '@lucide/svelte/icons/trash-2';
  import Answer from '../base/Answer.svelte';
  import { count } from '../base/format.js';
  import Menu from '../base/Menu.svelte';
  import { overview } from '../base/overview.svelte.js';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { runEnded } from '../base/states.js';
  import Tabs from '../base/Tabs.svelte';
  import { times } from '../base/times.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';
  import StartRun from '../workflows/StartRun.svelte';
  import { cancelRun, deleteRun, retryFailed, steerRun } from './actions.js';
  import AgainDialog from './Again.svelte';
  import Facts from './Facts.svelte';
  import Logs from './Logs.svelte';
  import Nodes from './Nodes.svelte';
  import NodePanel from './NodePanel.svelte';
  import { RunView } from './run.svelte.js';
  import { sentence } from './sentence.js';
  import { timelineOf } from './timeline.js';

  let { id } = $props();

  // svelte-ignore state_referenced_locally
  const view = new RunView(id);
  $effect(() => view.start());

  let again = $state();
  let start = $state();

  const run = $derived(view.run);
  const over = $derived(run && runEnded(run.state));
  const timeline = $derived(
    run && timelineOf(run, view.tasks, over ? Date.parse(run.finished_at) : Math.max(times.now, Date.now())),
  );
  const said = $derived(run && sentence(run, timeline.rows, Math.max(times.now, Date.now())));
  const asked = $derived(over ? [] : view.tasks.filter((t) => t.approval));
  const failed = $derived(
    (run?.partial && run.state === 'failed') ||
      view.tasks.some((t) => t.state === 'failure' || t.state === 'upstream_failed'),
  );
  const name = $derived(run?.workflow ?? run?.parent_node ?? (run ? `A ${run.kind}` : 'Run'));

  const VIEWS = $derived([
    { name: 'timeline', text: 'Timeline' },
    ...(run?.workflow ? [{ name: 'graph', text: 'Graph' }] : []),
    { name: 'table', text: 'Table' },
    { name: 'logs', text: 'Logs' },
    { name: 'details', text: 'Details' },
  ]);
  const shown = $derived(VIEWS.some((v) => v.name === route.query.view) ? route.query.view : 'timeline');
  const tabs = $derived(
    VIEWS.map((v) => ({ ...v, href: route.href('runs', id, { view: v.name === 'timeline' ? '' : v.name }) })),
  );

  const menu = $derived(
    run
      ? [
          !over &&
            (run.paused
              ? { text: 'Resume', icon: Play, run: () => steerRun(run, 'resume', view.refresh) }
              : { text: 'Pause', icon: Pause, run: () => steerRun(run, 'pause', view.refresh) }),
          run.workflow && { text: 'Run all steps again …', icon: Retry, run: () => again.ask(run) },
          !over && { text: 'Cancel the run', icon: Cancel, danger: true, run: () => cancelRun(run, view.refresh) },
          over && { text: 'Delete', icon: Trash, danger: true, run: () => deleteRun(run, () => route.go('runs')) },
        ]
      : [],
  );

  function answered(step, verb) {
    toasts.show(`${verb}: ${step.approval.subject || step.node}`);
    overview.refresh();
    view.refresh();
  }
</script>

<svelte:head><title>{name} · Windrow</title></svelte:head>

<div class="split">
  <div class="view">
    <div class="page">
      {#if run}
        <header>
          <nav aria-label="Path">
            {#if run.workflow}<a href={route.href('workflows', run.workflow)}>
                {run.workflow}
              </a>{:else if run.parent_run}<a href={route.href('runs', run.parent_run, { node: run.parent_node })}>
                Step {run.parent_node}
              </a>{:else}<a href={route.href('runs')}>Runs</a>{/if}
            <span aria-hidden="true">/</span>
            <span {@attach times.hint(run.logical_date ?? run.created_at)}>{times.runDate(run)}</span>
            {#if run.type && run.type !== 'scheduled'}<span class="tag">{run.type}</span>{/if}
            {#if run.cleared}<span
                class="tag"
                title="Steps were retried or marked. The duration includes the time before that."
              >
                retried
              </span>{/if}
            {#if run.late}<span class="tag t-retry">Late</span>{/if}
          </nav>
          <div class="buttons">
            {#if run.workflow && failed}<button class="main" onclick={() => retryFailed(run, view.refresh)}>
                <Retry />Retry failed
              </button>{/if}
            {#if run.workflow}<button onclick={() => start.ask(run.workflow, run)}>
                <Again />Run again<span class="wide"> with changes</span>
              </button>{/if}
            {#if !over}<button onclick={() => cancelRun(run, view.refresh)}><Cancel />Cancel</button>{/if}
            <Menu label="Actions for the run" items={menu} />
          </div>
        </header>
        <h1
          class="t-{run.state === 'failed'
            ? 'failure'
            : run.rejected
              ? 'retry'
              : run.state === 'success'
                ? 'success'
                : 'running'}"
        >
          {said.text}
        </h1>
        {#if said.reason}<p class="reason">{said.reason}</p>{/if}
        {#each asked as t (t.task_id)}
          <div class="ask">
            <Answer
              request={t.approval}
              path="runs/{encodeURIComponent(id)}/tasks/{encodeURIComponent(t.node)}/answer"
              ondone={(verb) => answered(t, verb)}
            />
          </div>
        {/each}
        {#if view.fault}<p class="fault" role="alert">{view.fault}</p>{/if}
        {#if run.partial}<p class="soft">
            This summary, the timeline and the table cover only the first {count(view.tasks.length)} tasks.
          </p>{/if}
        <Tabs label="Views" {tabs} current={shown} />
        {#if shown === 'details'}
          <Facts {run} ondone={view.refresh} />
        {:else if shown === 'logs'}
          <Logs {run} />
        {:else}
          <Nodes {view} {timeline} {shown} />
        {/if}
      {:else if view.fault}
        <h1>This run {view.missing ? 'does not exist' : 'could not be loaded'}</h1>
        <p class="fault" role="alert">{view.fault}</p>
        <p><a class="button" href={route.href('runs')}>All runs</a></p>
      {:else}
        <Skeleton rows={2} height={28} />
        <Skeleton rows={8} />
      {/if}
    </div>
  </div>
  {#if run?.workflow && route.query.node}
    {#key route.query.node}
      <NodePanel
        {run}
        name={route.query.node}
        onclose={() => route.go('runs', id, { node: '' }, true)}
        onagain={(n) => again.ask(run, n)}
      />
    {/key}
  {/if}
</div>
<AgainDialog bind:this={again} ondone={view.refresh} />
<StartRun bind:this={start} />

<style>
  .view {
    overflow: auto;
  }
  .page {
    display: flex;
    flex-direction: column;
    gap: var(--gap-4);
    padding: var(--gap-4) var(--gap-6) var(--gap-6);
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: var(--gap-2) var(--gap-4);
  }
  nav {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--gap-2);
    color: var(--soft);
  }
  .tag.t-retry {
    color: var(--tone);
    background: var(--tone-soft);
  }
  h1 {
    font-size: var(--display);
    line-height: 36px;
    letter-spacing: -0.022em;
  }
  h1.t-failure {
    color: var(--failure);
  }
  .reason {
    max-width: 76ch;
    margin-top: -12px;
    font-size: var(--title);
    line-height: 26px;
    color: var(--soft);
    overflow-wrap: anywhere;
    display: -webkit-box;
    overflow: hidden;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 4;
    line-clamp: 4;
  }
  .ask {
    max-width: 560px;
  }
  .wide {
    margin-left: -2px;
    white-space: pre;
  }
  @media (max-width: 720px) {
    .wide {
      display: none;
    }
    .page {
      padding: var(--gap-4) var(--gap-4) var(--gap-6);
    }
  }
</style>
