<script>
  /** @import { NextStart } from '../base/api.js' */
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import Time from '../base/Time.svelte';

  // The next ticks of all schedules, soonest first.
  /** @type {{next: NextStart[]}} */
  let { next } = $props();

  const SHOWN = 8;
  const href = (n) => (n.workflow ? route.href('workflows', n.workflow) : route.href('schedules', n.schedule));
</script>

<Section title="Upcoming" href={route.href('schedules')}>
  <ol>
    {#each next.slice(0, SHOWN) as n (n.schedule + n.at)}
      <li>
        <a class="quiet cut" href={href(n)} title={n.workflow || n.task}>{n.schedule}</a><span class="soft">
          <Time at={n.at} />
        </span>
      </li>
    {:else}
      <li class="soft">Nothing is scheduled.</li>
    {/each}
  </ol>
</Section>

<style>
  ol {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: flex;
    justify-content: space-between;
    gap: var(--gap-4);
    padding: 9px 0;
    border-bottom: 1px solid var(--line-soft);
  }
  span {
    white-space: nowrap;
    font-variant-numeric: tabular-nums;
  }
</style>
