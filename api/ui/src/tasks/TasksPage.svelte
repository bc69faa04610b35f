<script>
  import { untrack } from 'svelte';
  import Inbox from '@lucide/svelte/icons/inbox';
  import { client } from '../base/client.svelte.js';
  import { many } from '../base/format.js';
  import Empty from '../base/Empty.svelte';
  import { isUnused, overview } from '../base/overview.svelte.js';
  import Page from '../base/Page.svelte';
  import { route } from '../base/route.svelte.js';
  import RunButton from '../base/RunButton.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import { changes } from '../base/stream.svelte.js';
  import Failures from '../home/Failures.svelte';
  import Start from '../home/Start.svelte';
  import { tasksOf } from '../modules/params.js';
  import RunTask from '../modules/RunTask.svelte';
  import { filter } from './filter.svelte.js';
  import Filters from './Filters.svelte';
  import Histogram from './Histogram.svelte';
  import Selection from './Selection.svelte';
  import States from './States.svelte';
  import TaskList from './TaskList.svelte';
  import TaskPanel from './TaskPanel.svelte';
  import { Tasks } from './tasks.svelte.js';

  const tasks = new Tasks();
  let list = $state();
  let run = $state();
  let selected = $state.raw(new Set());

  $effect(() => {
    const now = filter.query;
    route.namespace;
    untrack(() => {
      selected = new Set();
      tasks.show(now);
    });
  });
  $effect(() => changes.on({ events: () => tasks.touch(), reset: () => tasks.touch() }));

  const nothing = $derived(!tasks.rows.length && !tasks.loading && !tasks.fault);
  const unused = $derived(nothing && !filter.narrow && !filter.own.state && overview.data && isUnused(overview.data));
  const grouped = $derived(route.query.group === 'cause');

  function close() {
    route.go('tasks');
    list?.focus();
  }
</script>

<div class="split">
  <section class="tasks" aria-label="Tasks">
    <Page title="Tasks" wide>
      {#snippet actions()}
        <RunButton
          noun="task"
          load={() => client.all('modules').then(tasksOf)}
          onpick={({ name, task, module }) => run.ask(name, task, module)}
        />
      {/snippet}
      {#if !unused}
        <States />
        <Filters {grouped} />
        <Histogram />
      {/if}
    </Page>
    {#if unused}
      <div class="start"><Start /></div>
    {:else}
      {#if tasks.fault}<p class="fault" role="alert">{tasks.fault}</p>{/if}
      {#if grouped}
        <div class="causes">
          {#if filter.narrow}<p class="soft">The search and the filters do not apply to this view.</p>{/if}
          {#if overview.data}<Failures
              failures={overview.data.failures}
              truncated={overview.data.failures_truncated}
            />{/if}
        </div>
      {:else if nothing}
        <Empty
          icon={Inbox}
          title="No tasks match"
          text={filter.anyAge ? 'Try removing a filter.' : 'Try removing a filter or choosing a longer time range.'}
        >
          {#if Object.keys(filter.own).length}<button onclick={() => filter.clear()}>Clear filters</button>{/if}
        </Empty>
      {:else if !tasks.rows.length && !tasks.fault}
        <div class="causes"><Skeleton rows={10} /></div>
      {:else}
        <TaskList bind:this={list} bind:selected {tasks} />
      {/if}
      <Selection
        tasks={tasks.rows.filter((t) => selected.has(t.id))}
        onclear={() => (selected = new Set())}
        ondone={() => tasks.touch()}
      />
      <p class="unseen" role="status">
        {tasks.loading ? '' : `${many(tasks.rows.length, 'task')}${tasks.more ? ' and more' : ''}`}
      </p>
    {/if}
  </section>
  {#if route.id}
    {#key route.id + route.namespace}<TaskPanel id={route.id} onclose={close} />{/key}
  {/if}
</div>

<RunTask bind:this={run} />

<style>
  .tasks {
    position: relative;
    display: flex;
    flex-direction: column;
    min-height: 0;
  }
  .tasks > :global(.page.wide) {
    padding-bottom: var(--gap-2);
  }
  .start,
  .causes {
    padding: 0 var(--gap-6) var(--gap-5);
    overflow: auto;
  }

  .fault {
    padding: 0 var(--gap-6) var(--gap-3);
  }
  @media (max-width: 720px) {
    .start,
    .causes {
      padding-inline: var(--gap-4);
    }
  }
</style>
