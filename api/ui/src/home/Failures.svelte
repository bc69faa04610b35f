<script>
  /** @import { FailureGroup } from '../base/api.js' */
  import Fine from '@lucide/svelte/icons/circle-check';
  import { about, errorText, many } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import Time from '../base/Time.svelte';
  import { times } from '../base/times.svelte.js';
  import { dismiss, retryTasks } from '../tasks/actions.js';
  import { builtIn, place } from './place.js';

  // The open failures by cause, so that a hundred equal ones are one line. Runs
  // that exceeded their timeout have no task.
  /** @type {{failures: FailureGroup[], truncated: boolean}} */
  let { failures, truncated } = $props();

  const open = (f) => ({ state: 'failure', cause: f?.cause, open: 'true', group: '' });
  const example = (f) =>
    f.run_id ? route.href('runs', f.run_id, { node: f.node }) : route.href('tasks', f.task_id, open(f));
  const list = (f) =>
    f.task
      ? route.href('tasks', '', open(f))
      : route.href('runs', '', { workflow: f.workflow, run: 'failed', range: '720h' });
  const name = (f) => (builtIn(f) ? f.node : f.task || f.workflow);
</script>

<Section
  title="Open failures"
  count={failures.length
    ? `${failures.length}${truncated ? '+' : ''} ${failures.length === 1 ? 'reason' : 'reasons'}`
    : ''}
  href={route.href('tasks', '', open())}
>
  {#if failures.length}
    <ul>
      {#each failures as f (f.cause)}
        <li>
          <a class="count" href={list(f)} aria-label="{many(f.count, 'failure')} of {name(f)}">{about(f.count)}</a>
          <div class="text">
            <a class="quiet cause" href={example(f)}>{errorText(f.error)}</a>
            <p class="soft small cut">
              <span class="task">{name(f)}</span>{place(f, () => times.runDate(f))} · <Time at={f.last_at} />
            </p>
          </div>
          <div class="actions">
            {#if f.retryable}
              {@const text = f.retryable > 1 ? 'Retry all' : 'Retry'}
              <button
                class="small"
                aria-label="{text} {f.retryable} of {name(f)}"
                onclick={() => retryTasks({ cause: f.cause }, f.retryable)}
              >
                {text}
              </button>
            {/if}
            <button
              class="plain small"
              aria-label="Dismiss {f.count} of {name(f)}"
              onclick={() => dismiss({ cause: f.cause, last_at: f.last_at }, f.count)}
            >
              Dismiss
            </button>
          </div>
        </li>
      {/each}
    </ul>
  {:else}
    <p class="none"><Fine />No failures need attention</p>
  {/if}
</Section>

<style>
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: flex;
    align-items: center;
    gap: var(--gap-4);
    min-height: 60px;
    padding: 10px 0;
    border-bottom: 1px solid var(--line-soft);
  }
  .count {
    flex: 0 0 44px;
    font-size: var(--title);
    font-weight: 600;
    line-height: 28px;
    letter-spacing: -0.02em;
    text-align: right;
    font-variant-numeric: tabular-nums;
    color: var(--failure);
  }
  .text {
    flex: 1;
    min-width: 0;
  }
  .cause {
    display: -webkit-box;
    overflow: hidden;
    font-weight: 500;
    overflow-wrap: anywhere;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 2;
    line-clamp: 2;
  }
  .actions {
    display: flex;
    gap: var(--gap-1);
  }
  .task {
    color: var(--ink);
  }
  .none {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
    padding: var(--gap-4) 0;
    color: var(--soft);
  }
  .none :global(svg) {
    color: var(--success);
  }
  @media (max-width: 720px) {
    li {
      gap: var(--gap-3);
    }
    .count {
      flex-basis: 32px;
    }
    .actions {
      flex-direction: column;
    }
  }
</style>
