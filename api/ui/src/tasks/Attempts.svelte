<script>
  /** @import { Attempt } from '../base/api.js' */
  import { span } from '../base/format.js';
  import Time from '../base/Time.svelte';

  // The finished attempts of a task. A bar shows how long each one took.
  // succeeded is the number of the one with the result.
  /** @type {{attempts: Attempt[], succeeded: number}} */
  let { attempts, succeeded } = $props();

  // Of the attempts before these, only failures are listed.
  const RECENT = 5;
  const shown = $derived(attempts.filter((a, i) => a.error || i >= attempts.length - RECENT));

  const took = (a) => a.usage?.wall_ms ?? 0;
  const longest = $derived(Math.max(1, ...shown.map(took)));
</script>

<section aria-label="Attempts">
  <h3>Attempts</h3>
  <ol>
    {#each shown as a, i (i)}
      <li class="t-{a.error ? 'failure' : 'success'}">
        <span class="n">{a.number}</span>
        <span class="bar"><i style:width="{Math.max(2, (took(a) / longest) * 100)}%"></i></span>
        <span class="soft">{span(a.usage?.wall_ms)}</span>
        <span class="cut" title={a.error?.message}>
          {a.error ? a.error.message || a.error.type : a.number === succeeded ? 'Succeeded' : 'Waited'}
        </span>
        <span class="soft"><Time at={a.started_at} /></span>
      </li>
    {/each}
  </ol>
</section>

<style>
  h3 {
    margin-bottom: var(--gap-1);
    font-weight: 600;
    color: var(--ink);
  }
  ol {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: grid;
    grid-template-columns: minmax(16px, max-content) 48px 64px minmax(0, 1fr) max-content;
    gap: var(--gap-2);
    align-items: center;
    min-height: 34px;
    border-bottom: 1px solid var(--line-soft);
    white-space: nowrap;
    font-variant-numeric: tabular-nums;
  }
  .bar i {
    display: block;
    height: 8px;
    border-radius: 3px;
    background: var(--tone-fill);
  }
</style>
