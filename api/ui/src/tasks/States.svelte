<script>
  import { about } from '../base/format.js';
  import { overview } from '../base/overview.svelte.js';
  import { route } from '../base/route.svelte.js';
  import { filter, GROUPS } from './filter.svelte.js';

  // The numbers of tasks by state. Each one filters the list.
  const counts = $derived.by(() => {
    const now = overview.data;
    if (!now || filter.narrow) return {};
    return { failure: now.ended.failure, 'pending,retry,deferred': now.waiting, started: now.running, success: now.ended.success, revoked: now.ended.revoked };
  });
  const current = $derived(filter.own.state ?? '');
</script>

<nav aria-label="State">
  {#each GROUPS as g (g.text)}
    <a href={route.href('tasks', '', { state: g.state, cause: '', open: '', group: '' })} class={g.tone && `t-${g.tone}`} aria-current={current === g.state ? 'true' : undefined}>
      {#if g.tone}<i></i>{/if}{g.text}
      {#if counts[g.state] !== undefined}<b>{about(counts[g.state])}</b>{/if}
    </a>
  {/each}
  {#if counts.success !== undefined}<small>The numbers leave out steps without code, such as windrow.map</small>{/if}
</nav>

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
    align-self: center;
    padding: 0 10px;
    white-space: nowrap;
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
