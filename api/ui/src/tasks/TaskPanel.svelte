<script>
  /** @import { Task } from '../base/api.js' */
  import Dismiss from '@lucide/svelte/icons/check';
  import Retry from '@lucide/svelte/icons/rotate-cw';
  import Revoke from '@lucide/svelte/icons/ban';
  import Run from '@lucide/svelte/icons/workflow';
  import Similar from '@lucide/svelte/icons/list-filter';
  import Copy from '../base/Copy.svelte';
  import { brief } from '../base/format.js';
  import Menu from '../base/Menu.svelte';
  import Panel from '../base/Panel.svelte';
  import { route } from '../base/route.svelte.js';
  import { ended, retried, shownState } from '../base/states.js';
  import { dismiss, retryTask, revokeTasks } from './actions.js';
  import TaskBody from './TaskBody.svelte';

  // One task beside the list.
  let { id, onclose } = $props();

  /** @type {Task} */
  let task = $state.raw();
  let body = $state();
  let busy = $state(false);

  const failed = $derived(task?.state === 'failure');

  async function retry() {
    busy = true;
    await retryTask(task);
    busy = false;
    body?.read();
  }

  const menu = $derived(
    task
      ? [
          !ended(task.state) && {
            text: 'Revoke',
            icon: Revoke,
            danger: true,
            run: () => revokeTasks([task], () => body.read()),
          },
          failed &&
            !retried(task) &&
            !task.dismissed && {
              text: 'Dismiss',
              icon: Dismiss,
              run: () => dismiss({ ids: [task.id] }, 1, () => body.read()),
            },
          task.run_id && {
            text: 'Open run',
            icon: Run,
            href: route.href('runs', task.workflow_run ?? task.run_id, { node: task.node }),
          },
          {
            text: `All ${task.task}`,
            icon: Similar,
            href: route.href('tasks', '', { task: task.task, state: '', q: '', cause: '', open: '' }),
          },
        ]
      : [],
  );
</script>

<Panel label="Task" title={task ? task.shadow || task.task : 'Task'} state={task && shownState(task)} {onclose}>
  {#snippet actions()}
    {#if failed && !retried(task)}<button class="main small" disabled={busy} onclick={retry}>
        <Retry size={14} />Retry
      </button>{/if}
    <Menu label="Actions for the task" items={menu} />
  {/snippet}
  {#snippet subtitle()}<span class="mono" title={id}>{brief(id)}</span><Copy text={id} label="Copy ID" />{/snippet}
  <TaskBody {id} bind:task bind:this={body} />
</Panel>
