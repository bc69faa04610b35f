<script>
  /** @import { Run, RunNode } from '../base/api.js' */
  import Again from '@lucide/svelte/icons/rotate-cw';
  import Failed from '@lucide/svelte/icons/circle-x';
  import Skip from '@lucide/svelte/icons/circle-slash';
  import Success from '@lucide/svelte/icons/circle-check';
  import Task from '@lucide/svelte/icons/list-checks';
  import Answer from '../base/Answer.svelte';
  import { client } from '../base/client.svelte.js';
  import Menu from '../base/Menu.svelte';
  import { overview } from '../base/overview.svelte.js';
  import { paced } from '../base/paced.js';
  import Panel from '../base/Panel.svelte';
  import { route } from '../base/route.svelte.js';
  import State from '../base/State.svelte';
  import { ended, shownState } from '../base/states.js';
  import { Stream } from '../base/stream.svelte.js';
  import Time from '../base/Time.svelte';
  import { toasts } from '../base/toasts.svelte.js';
  import TaskBody from '../tasks/TaskBody.svelte';
  import { markNode } from './actions.js';
  import Items from './Items.svelte';
  import { others } from './timeline.js';

  // A step in one run of a workflow: why it failed or waits, its log, input,
  // result and attempts.
  /** @type {{run: Run, name: string, onclose: Function, onagain: Function}} */
  let { run, name, onclose, onagain } = $props();

  // Number of links to steps and child runs.
  const SHOWN = 12;
  const EVERY = 2000; // milliseconds

  /** @type {RunNode} */
  let node = $state.raw();
  let fault = $state('');
  const path = $derived(/** @type {const} */ (`runs/${encodeURIComponent(run.id)}/tasks/${encodeURIComponent(name)}`));

  let abort;
  const touch = paced(async () => {
    const { signal } = abort;
    if (signal.aborted) return; // the panel was closed
    try {
      const got = await client.exact(path, {}, signal);
      if (!signal.aborted) [node, fault] = [got, ''];
    } catch (f) {
      if (!signal.aborted) fault = f.message;
    }
  });

  $effect(() => {
    abort = new AbortController();
    const off = new Stream({ run: run.id }).on({ events: touch, reset: touch });
    touch();
    // The items of a map have no events in its run.
    const timer = setInterval(() => node?.items && !ended(node.state) && touch(), EVERY);
    return () => {
      clearInterval(timer);
      off();
      abort.abort();
    };
  });

  // TaskBody shows the signals of a function.
  const signal = $derived(
    node?.waits_for?.startsWith('signal ') &&
      node.task.startsWith('windrow.') &&
      !node.sensor?.workflow &&
      !node.sensor?.asset
      ? node.waits_for.slice(7)
      : undefined,
  );
  const asks = $derived(node?.approval || signal);
  const to = (other) => route.href(route.section, route.id, { node: other });

  function answered(verb) {
    toasts.show(`${verb}: ${node.approval?.subject || name}`);
    overview.refresh();
    touch();
  }

  const mark = (state) => () => markNode(run, name, state, touch);
  const menu = $derived([
    { text: 'Run again …', icon: Again, run: () => onagain(name) },
    { text: 'Mark as succeeded', icon: Success, run: mark('success') },
    { text: 'Mark as skipped', icon: Skip, run: mark('skipped') },
    { text: 'Mark as failed', icon: Failed, run: mark('failure') },
    node?.attempt > 0 && { text: 'Open the task', icon: Task, href: route.href('tasks', node.task_id) },
  ]);
</script>

{#snippet links(label, names)}
  {#if names?.length}
    <dt>{label}</dt>
    <dd>
      {#each names.slice(0, SHOWN) as n, i (n)}{i ? ', ' : ''}<a href={to(n)}>{n}</a>{/each}{names.length > SHOWN
        ? ` and ${names.length - SHOWN} more`
        : ''}
    </dd>
  {/if}
{/snippet}

<Panel
  label="Step"
  title={name}
  subtitle={node?.task?.startsWith('windrow.') ? '' : (node?.task ?? '')}
  state={asks ? 'asks' : node && shownState(node)}
  {onclose}
>
  {#snippet actions()}
    {#if node?.state === 'failure'}<button class="small" onclick={() => onagain(name)}>
        <Again size={14} />Retry
      </button>{/if}
    <Menu label="Actions for the step" items={menu} />
  {/snippet}
  {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
  {#if node}
    {#if asks && !ended(node.state)}
      {#key node.task_id}
        <Answer
          request={node.approval ?? {}}
          {signal}
          path={signal ? `runs/${encodeURIComponent(run.id)}/signals/${encodeURIComponent(signal)}` : `${path}/answer`}
          ondone={answered}
        />
      {/key}
    {:else if node.waits_for === 'upstream' && node.upstream?.length}
      <p>
        Waiting for {#each node.upstream as n, i (n)}{i ? ', ' : ''}<a href={to(n)}>{n}</a>{/each}{others(node)}.
      </p>
    {/if}
    {#key node.task_id}
      <TaskBody id={node.task_id} brief sensor={node.sensor}>
        {#if node.items}<Items items={node.items} />{/if}
      </TaskBody>
    {/key}
    <dl class="facts">
      {@render links('Upstream', node.after)}
      {@render links('Downstream', node.before)}
      {#if node.runs?.length && !node.items}
        <dt>{node.task === 'windrow.loop' ? 'Last iteration' : node.runs.length > 1 ? 'Child runs' : 'Child run'}</dt>
        <dd>
          {#each node.runs.slice(0, SHOWN) as r, i (r)}{i ? ', ' : ''}<a href={route.href('runs', r)}>
              {node.runs.length > 1 ? i + 1 : 'Show its tasks'}
            </a>{/each}{node.runs.length > SHOWN ? ` and ${node.runs.length - SHOWN} more` : ''}
        </dd>
      {/if}
      {#if node.earlier?.length}
        <dt>Earlier</dt>
        <dd class="earlier">
          {#each node.earlier as t (t.id)}<a class="quiet" href={route.href('tasks', t.id)}>
              <State state={shownState(t)} />
              <Time at={t.finished_at ?? t.created_at} />
            </a>{/each}
        </dd>
      {/if}
    </dl>
  {/if}
</Panel>

<style>
  .earlier {
    display: grid;
    gap: 4px;
  }
</style>
