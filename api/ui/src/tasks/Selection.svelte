<script>
  /** @import { Task } from '../base/api.js' */
  import Retry from '@lucide/svelte/icons/rotate-cw';
  import Revoke from '@lucide/svelte/icons/ban';
  import { count } from '../base/format.js';
  import { ended, retried } from '../base/states.js';
  import { dismiss, retryTasks, revokeTasks } from './actions.js';

  // The actions for the selected tasks.
  /** @type {{tasks: Task[], onclear: () => void, ondone: Function}} */
  let { tasks, onclear, ondone } = $props();

  const failed = $derived(tasks.filter((t) => t.state === 'failure' && !retried(t)));
  const open = $derived(tasks.filter((t) => !ended(t.state)));

  function done() {
    onclear();
    ondone();
  }
</script>

{#if tasks.length}
  <div role="toolbar" aria-label="Selected tasks">
    <span>{count(tasks.length)} selected</span>
    <button disabled={!failed.length} onclick={() => retryTasks({ ids: failed.map((t) => t.id) }, failed.length, done)}>
      <Retry />Retry {failed.length || ''}
    </button>
    <button disabled={!failed.length} onclick={() => dismiss({ ids: failed.map((t) => t.id) }, failed.length, done)}>
      Dismiss
    </button>
    <button disabled={!open.length} onclick={() => revokeTasks(open, done)}>
      <Revoke />Revoke {open.length || ''}
    </button>
    <button class="plain" onclick={onclear}>Clear</button>
  </div>
{/if}

<style>
  div {
    position: absolute;
    bottom: var(--gap-4);
    left: 50%;
    z-index: 3;
    display: flex;
    align-items: center;
    gap: var(--gap-2);
    max-width: calc(100% - 2 * var(--gap-3));
    padding: var(--gap-2) var(--gap-2) var(--gap-2) var(--gap-4);
    border-radius: 12px;
    background: var(--raised);
    box-shadow: var(--shadow-high);
    transform: translateX(-50%);
  }
  span {
    margin-right: var(--gap-2);
    font-weight: 500;
    white-space: nowrap;
    font-variant-numeric: tabular-nums;
  }
</style>
