<script>
  /** @import { ScheduleDefinition } from '../base/api.js' */
  import { client } from '../base/client.svelte.js';
  import { times } from '../base/times.svelte.js';

  // The next five times of a schedule that is not saved yet.
  /** @type {{name: string, definition: ScheduleDefinition, fault?: string}} */
  let { name, definition, fault = $bindable('') } = $props();

  // Delay in milliseconds after a change, before the server is asked.
  const PAUSE = 300;
  let next = $state.raw();

  $effect(() => {
    const body = JSON.stringify(definition);
    const path = `schedules/${encodeURIComponent(name || 'preview')}`;
    const abort = new AbortController();
    const timer = setTimeout(async () => {
      try {
        const answer = await client.fetch(path, {
          method: 'PUT',
          query: { dry_run: 'true' },
          headers: { 'Content-Type': 'application/json' },
          body,
          signal: abort.signal,
        });
        [next, fault] = [(await answer.json()).next_fires ?? [], ''];
      } catch (f) {
        if (!abort.signal.aborted) [next, fault] = [undefined, f.message];
      }
    }, PAUSE);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  });
</script>

<section aria-label="Upcoming runs">
  <h3>Upcoming runs</h3>
  {#if fault}
    <p class="fault" role="alert">{fault}</p>
  {:else if next}
    <ol>
      {#each next as t (t)}<li><span>{times.date(t)}</span><span class="soft">{times.ago(t)}</span></li>{:else}<li
          class="soft"
        >
          No upcoming runs.
        </li>{/each}
    </ol>
  {:else}
    <p class="soft">Loading …</p>
  {/if}
</section>

<style>
  ol {
    margin: 4px 0 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: flex;
    justify-content: space-between;
    gap: var(--gap-4);
    padding: 5px 0;
    border-bottom: 1px solid var(--line-soft);
    font-variant-numeric: tabular-nums;
  }
</style>
