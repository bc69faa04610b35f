<script>
  /** @import { Task } from '../base/api.js' */
  import Call from '../base/Call.svelte';
  import { callText, errorText, many, span } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import State from '../base/State.svelte';
  import { ended, handled, retried, running, shownState } from '../base/states.js';
  import Time from '../base/Time.svelte';
  import { times } from '../base/times.svelte.js';
  import { waitText } from './waits.js';

  // One task: its state, its name, and why it failed or waits.
  /** @type {{task: Task, index: number, height: number, focused: boolean, selected: boolean, narrow: boolean, onopen: Function, onpick: Function}} */
  let { task, index, height, focused, selected, narrow, onopen, onpick } = $props();

  const reason = $derived.by(() => {
    if (task.error) return handled(task) + errorText(task.error);
    if (running(task.state))
      return task.started_at && task.worker ? `Since ${times.at(task.started_at)} on ${task.worker}` : '';
    return ended(task.state) ? '' : waitText(task);
  });
  const failed = $derived((task.state === 'failure' && !retried(task) && !task.dismissed) || task.state === 'retry');

  function click(event) {
    if (event.target.closest('input')) return;
    if (event.metaKey || event.ctrlKey || event.shiftKey) onpick(task.id, event.shiftKey);
    else onopen(task.id);
  }
</script>

<!-- The grid itself hears the keyboard. -->
<!-- svelte-ignore a11y_click_events_have_key_events, a11y_interactive_supports_focus -->
<div
  class="row"
  class:focused
  class:selected
  class:narrow
  role="row"
  id="t-{task.id}"
  aria-rowindex={index + 1}
  aria-selected={selected}
  aria-current={task.id === route.id ? 'true' : undefined}
  style:height="{height}px"
  style:transform="translateY({index * height}px)"
  onclick={click}
>
  <span role="gridcell" class="pick">
    <input
      type="checkbox"
      tabindex="-1"
      aria-label="Select {task.task}"
      checked={selected}
      onclick={(e) => onpick(task.id, e.shiftKey)}
    />
  </span>
  <span role="gridcell" class="name cut" title={callText(task)}><Call {task} /></span>
  <span role="gridcell" class="state"><State state={shownState(task)} /></span>
  <span role="gridcell" class="reason cut" class:failed title={reason}>{reason}</span>
  <span role="gridcell" class="queue cut">{task.queue}</span>
  <span role="gridcell" class="took" title={task.resumes ? undefined : 'Run time of the last attempt'}>
    {task.usage && ended(task.state) ? (task.resumes ? many(task.resumes, 'wait') : span(task.usage.wall_ms)) : ''}
  </span>
  <span role="gridcell" class="time"><Time at={task.created_at} /></span>
</div>

<style>
  .row {
    position: absolute;
    inset: 0 0 auto;
    display: grid;
    grid-template-columns: var(--columns);
    gap: var(--gap-3);
    align-items: center;
    padding: 0 var(--gap-6);
    border-bottom: 1px solid var(--line-soft);
    cursor: pointer;
    white-space: nowrap;
    font-variant-numeric: tabular-nums;
  }
  .row:hover {
    background: var(--hover);
  }
  .selected,
  .selected:hover,
  [aria-current] {
    background: var(--selected);
  }
  .focused {
    box-shadow: inset 2px 0 var(--accent);
  }
  .pick {
    position: absolute;
    top: calc(50% - 8px);
    left: 8px;
    display: grid;
    opacity: 0;
  }
  .row:hover .pick,
  .focused .pick,
  .selected .pick {
    opacity: 1;
  }
  .name {
    font-weight: 500;
  }
  .reason,
  .queue,
  .took,
  .time {
    color: var(--soft);
  }
  .failed {
    color: var(--ink);
  }
  .took,
  .time {
    text-align: right;
  }

  .narrow .queue,
  .narrow .took {
    display: none;
  }
  @container (max-width: 600px) {
    .row {
      grid-template: 'pick name state' 22px 'pick reason time' 20px / 16px minmax(0, 1fr) auto;
      align-content: center;
      gap: 0 var(--gap-3);
      padding: 0 var(--gap-4);
    }
    .pick {
      position: static;
      grid-area: pick;
      opacity: 1;
    }
    .name {
      grid-area: name;
    }
    .state {
      grid-area: state;
      text-align: right;
    }
    .reason {
      grid-area: reason;
    }
    .time {
      grid-area: time;
    }
  }
</style>
