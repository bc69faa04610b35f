<script>
  /** @import { Repeat } from '../base/api.js' */
  import { many } from '../base/format.js';
  import Time from '../base/Time.svelte';

  // The last lost attempts after which a task was queued again. count includes older ones.
  /** @type {{repeats: Repeat[], count: number}} */
  let { repeats, count } = $props();

  const CAUSES = {
    worker_lost: 'The worker was lost',
    worker_shutdown: 'The worker shut down',
    low_memory: 'The worker ran low on memory',
    sandbox_crashed: 'The sandbox crashed',
    storage_failed: 'The worker could not read or store data',
    stopped: 'The namespace or module was stopped',
  };
</script>

<section aria-label="Repeats">
  <h3>Repeated {many(count, 'time')}</h3>
  <dl class="facts">
    {#each repeats as repeat, i (i)}
      <dt><Time at={repeat.at} /></dt>
      <dd>
        {CAUSES[repeat.cause] ?? repeat.cause}. Attempt {repeat.attempt}
        {repeat.started ? 'had started' : 'may have started'} on {repeat.worker}.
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
