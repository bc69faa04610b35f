<script>
  import { client } from '../base/client.svelte.js';
  import { about } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import { overview } from '../base/overview.svelte.js';
  import { route } from '../base/route.svelte.js';
  import { codeless, counted } from '../base/states.js';
  import { times } from '../base/times.svelte.js';
  import { filter, GROUPS } from './filter.svelte.js';

  // The statistics do not count steps without code, but one that has timed out is a failure to look at.
  const steps = new Live(
    (signal) => client.get('tasks', { ...times.query, state: 'failure', task: 'windrow', limit: 1000 }, signal),
    { every: 60_000, wakes: (s) => s.tasks?.failure },
  );
  $effect(() => steps.start());
  const failedSteps = $derived(steps.data?.items.filter((t) => codeless(t) && counted(t)).length ?? 0);

  // The numbers of tasks by state. Each one filters the list. Revoked has no number,
  // because the statistics leave out the steps that a cancelled run never reached.
  const counts = $derived.by(() => {
    const now = overview.data;
    if (!now || filter.narrow) return {};
    return {
      failure: now.ended.failure + failedSteps,
      'pending,retry,deferred': now.waiting,
      started: now.running,
      success: now.ended.success,
    };
  });
  const current = $derived(filter.own.state ?? '');
</script>

<nav aria-label="State">
  {#each GROUPS as g (g.text)}
    <a
      href={route.href('tasks', '', { state: g.state, cause: '', open: '', group: '' })}
      class={g.tone && `t-${g.tone}`}
      aria-current={current === g.state ? 'true' : undefined}
    >
      {#if g.tone}<i></i>{/if}{g.text}
      {#if counts[g.state] !== undefined}<b>{about(counts[g.state])}</b>{/if}
    </a>
  {/each}
</nav>
<small>
  Newest first, but steps stay with their run.{counts.success === undefined
    ? ''
    : ' Finished maps and approvals are under All.'}
</small>

<style>
  nav {
    display: flex;
    gap: 2px;
    margin-inline: -10px;
    overflow-x: auto;
    scrollbar-width: none;
  }
  a {
    display: flex;
    align-items: center;
    gap: 7px;
    min-height: var(--control);
    padding: 0 10px;
    border-radius: var(--round);
    font-weight: 500;
    white-space: nowrap;
    color: var(--soft);
  }
  a:hover {
    color: var(--ink);
    background: var(--hover);
    text-decoration: none;
  }
  a[aria-current] {
    color: var(--ink);
    background: light-dark(#ececea, #23282b);
  }
  a:focus-visible {
    outline-offset: -2px;
  }
  small {
    color: var(--soft);
  }
  i {
    width: 8px;
    height: 8px;
    border-radius: 50%;
    background: var(--tone-fill);
  }
  b {
    font-weight: 400;
    color: var(--soft);
    font-variant-numeric: tabular-nums;
  }
</style>
