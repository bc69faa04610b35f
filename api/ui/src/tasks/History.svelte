<script>
  import { brief, many, span } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import Time from '../base/Time.svelte';

  // The sleeps, signals and children of a durable function, oldest first.
  let { history } = $props();

  const KINDS = {
    start_children: 'Start child',
    wait_children: 'Wait for child',
    cancel_child: 'Cancel child',
    wait_signal: 'Wait for signal',
    send_signal: 'Send signal',
    sleep: 'Sleep',
  };
  const OUTCOMES = {
    done: 'took',
    timeout: 'timed out after',
    cancelled: 'cancelled after',
    rejected: 'rejected after',
  };
  const duration = (event) => span(Date.parse(event.ended_at) - Date.parse(event.at));
</script>

<section aria-label="History">
  <h3>History</h3>
  {#if history.omitted}<p class="soft small">{many(history.omitted, 'earlier event')} not kept.</p>{/if}
  <dl class="facts">
    {#each history.events as event, i (i)}
      <dt><Time at={event.at} /></dt>
      <dd>
        {KINDS[event.kind] ?? event.kind}
        {#if event.signal}<code>{event.signal}</code>{/if}
        {#if event.run_id}<a class="mono" href={route.href('runs', event.run_id)}>{brief(event.run_id)}</a>{/if}
        {#if event.runs > 1}and {event.runs - 1} more{/if}
        {#if event.ended_at}<span class="soft">({OUTCOMES[event.outcome]} {duration(event)})</span>{/if}
      </dd>
    {/each}
  </dl>
</section>

<style>
  h3 {
    margin-bottom: var(--gap-1);
    font-weight: 600;
    color: var(--ink);
  }
</style>
