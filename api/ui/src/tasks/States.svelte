<script>
  import { client } from '../base/client.svelte.js';

  import { Live } from '../base/live.svelte.js';
  import { overview } from '../base/overview.svelte.js';
  import { route } from '../base/route.svelte.js';
  import StateFilter from '../base/StateFilter.svelte';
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
  const states = $derived(
    GROUPS.map((g) => ({
      ...g,
      href: route.href('tasks', '', { state: g.state, cause: '', open: '', group: '' }),
      current: g.state === (filter.own.state ?? ''),
      count: counts[g.state],
    })),
  );
</script>

<StateFilter {states} />
