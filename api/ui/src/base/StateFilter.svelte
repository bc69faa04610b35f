<script>
  import { about } from './format.js';

  // Links that filter a list by state. Each state is {text, href, current, tone, count}; the last two are optional.
  let { states } = $props();
</script>

<nav aria-label="State">
  {#each states as s (s.text)}
    <a href={s.href} class={s.tone && `t-${s.tone}`} aria-current={s.current ? 'true' : undefined}>
      {#if s.tone}<i></i>{/if}{s.text}
      {#if s.count !== undefined}<b>{about(s.count)}</b>{/if}
    </a>
  {/each}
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
