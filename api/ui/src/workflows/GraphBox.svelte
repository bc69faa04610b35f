<script>
  import { label as word, tone } from '../base/states.js';

  // A node of a graph, or a folded group. detail is the second line.
  let { box, state, detail, many = false, picked = false, href, onfold } = $props();
  const look = $derived(`box t-${tone(state)} s-${state}`);
  // One style for all values, because a graph has hundreds of boxes.
  const style = $derived(`left:${box.x}px;top:${box.y}px;width:${box.width}px;height:${box.height}px`);
</script>

{#snippet content()}
  <b>{box.label}</b>
  {#if detail}<span class="detail">{detail}</span>{/if}
  {#if state && detail !== word(state)}<span class="unseen">{word(state)}</span>{/if}
{/snippet}

{#if box.group}
  <button
    class="{look} many"
    class:one={!detail}
    {style}
    aria-label="Expand group {box.group}, {box.names.length} steps{state ? `, ${word(state)}` : ''}"
    onclick={onfold}
  >
    {@render content()}
  </button>
{:else}
  <a class={look} class:one={!detail} class:many class:picked {href} {style}>{@render content()}</a>
{/if}

<style>
  .box {
    position: absolute;
    display: block;
    min-height: 0;
    padding: 4px 8px 0 27px;
    border: 1px solid var(--line-strong);
    border-radius: 8px;
    font-weight: 400;
    line-height: 19px;
    text-align: left;
    white-space: nowrap;
    color: var(--soft);
    background: var(--surface);
    box-shadow: none;
    contain: layout style;
    transition: none;
  }
  .one {
    padding-top: 12px;
  }
  .box::before {
    content: '';
    position: absolute;
    top: 10px;
    left: 11px;
    width: 8px;
    height: 8px;
    border-radius: 50%;
    background: var(--tone-fill);
  }
  .one::before {
    top: 18px;
  }
  .box:hover {
    border-color: var(--ink);
    text-decoration: none;
  }
  /* Further boxes below this one. */
  .many {
    box-shadow:
      3px 3px 0 -1px var(--surface),
      3px 3px 0 0 var(--line-strong);
  }
  b {
    display: block;
    font-weight: 500;
    color: var(--ink);
  }
  .detail {
    display: block;
    margin-top: -2px;
    font-size: var(--small);
    line-height: 17px;
  }
  .t-failure,
  .t-running,
  .t-asks {
    border-color: var(--tone-fill);
    color: var(--tone);
    background: var(--tone-soft);
  }
  /* These did not run. Only the node that failed stands out. */
  .s-upstream_failed,
  .s-skipped {
    border-color: var(--line-strong);
    border-style: dashed;
    color: var(--soft);
    background: var(--surface);
  }
  .s-upstream_failed::before {
    background: none;
    box-shadow: inset 0 0 0 1.5px var(--failure-fill);
  }
  .s-skipped {
    background: var(--sunken);
  }
  .s-skipped b {
    color: var(--soft);
  }
  .picked {
    border-color: var(--ink);
    outline: 1px solid var(--ink);
  }
</style>
