<script>
  /** @import { WaitGroup } from '../base/api.js' */
  import { about, many } from '../base/format.js';
  import { LISTED } from '../base/overview.svelte.js';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';

  // The waiting tasks by reason.
  /** @type {{waits: WaitGroup[]}} */
  let { waits } = $props();

  const href = (w) => route.href('tasks', '', { state: 'pending,retry,deferred', queue: w.queue });
  // The number stands beside the text.
  const text = (w) => w.text.replace(/^[\d,.\s]+/, '');
</script>

{#if waits.length}
  <Section
    title="Waiting to start"
    count={waits.length < LISTED ? '' : `the ${LISTED} largest groups`}
    href={route.href('tasks', '', { state: 'pending,retry,deferred' })}
  >
    <ul>
      {#each waits as w (w.reason + w.name + w.queue)}
        <li><a href={href(w)} aria-label={many(w.count, 'waiting task')}>{about(w.count)}</a><span>{text(w)}</span></li>
      {/each}
    </ul>
  </Section>
{/if}

<style>
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: flex;
    gap: var(--gap-4);
    align-items: baseline;
    padding: 10px 0;
    border-bottom: 1px solid var(--line-soft);
  }
  a {
    flex: 0 0 44px;
    text-align: right;
    font-weight: 600;
    color: var(--ink);
    font-variant-numeric: tabular-nums;
  }
  span {
    min-width: 0;
    color: var(--soft);
    overflow-wrap: anywhere;
  }
  @media (max-width: 720px) {
    li {
      gap: var(--gap-3);
    }
    a {
      flex-basis: 32px;
    }
  }
</style>
