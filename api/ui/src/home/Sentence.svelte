<script>
  /** @import { Overview } from '../base/api.js' */
  import { count, many } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import { times } from '../base/times.svelte.js';

  // The answer in words. Each number leads to the list that it counts.
  /** @type {{now: Overview, unused: boolean}} */
  let { now, unused } = $props();

  const when = $derived(
    times.name ? `In the ${times.label.toLowerCase()}` : `From ${times.at(now.since)} to ${times.at(now.until)}`,
  );
  const reasons = $derived(now.failures.length);
  const failed = $derived(now.failures.reduce((sum, f) => sum + f.count, 0));
</script>

<h1>
  {#if unused}
    Windrow is ready.
  {:else if failed}
    <a class="failed" href={route.href('tasks', '', { state: 'failure', open: 'true' })}>
      {now.failures_truncated ? 'At least ' : ''}{many(failed, 'failure')}
    </a>
    {failed === 1 ? 'is' : 'are'} open{#if failed > 1}, for {many(reasons, 'reason')}{/if}.
  {:else if now.problems.some((p) => p.severity === 'error')}
    No open failures, but the cluster needs attention.
  {:else}
    No open failures.
  {/if}
  {#if unused}
    <span>{when}, no tasks have finished.</span>
  {:else}
    <span>
      {when}, <a href={route.href('tasks', '', { state: 'success' })}>{many(now.ended.success, 'task')} succeeded</a>.
      {#if now.waiting}<a href={route.href('tasks', '', { state: 'pending,retry,deferred' })}>
          {count(now.waiting)}
          {now.waiting === 1 ? 'is' : 'are'} waiting
        </a>{:else}0 are waiting{/if}
      and
      <a href={route.href('tasks', '', { state: 'started' })}>
        {count(now.running)}
        {now.running === 1 ? 'is' : 'are'} running
      </a>.
    </span>
  {/if}
</h1>

<style>
  h1 {
    max-width: 34em;
    font-size: var(--display);
    line-height: 38px;
    font-weight: 600;
    letter-spacing: -0.022em;
    text-wrap: pretty;
  }
  span {
    font-weight: 500;
  }
  span,
  a {
    color: var(--faint);
  }
  a {
    text-decoration: underline;
    text-decoration-thickness: 1px;
    text-underline-offset: 5px;
    text-decoration-color: var(--line-strong);
  }
  a:hover {
    color: var(--ink);
    text-decoration-color: currentColor;
  }
  .failed,
  .failed:hover {
    color: var(--failure);
  }
  @media (max-width: 720px) {
    h1 {
      line-height: 36px;
    }
  }
</style>
