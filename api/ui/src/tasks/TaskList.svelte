<script>
  import Up from '@lucide/svelte/icons/arrow-up';
  import { route } from '../base/route.svelte.js';
  import TaskRow from './TaskRow.svelte';

  // The list of tasks. All rows have the same height, so only the visible ones
  // and a few around them are created.
  let { tasks, selected = $bindable() } = $props();

  const AROUND = 8;

  let box = $state();
  let height = $state(600);
  let width = $state(1000);
  let scroll = $state(0);
  let at = $state(''); // id of the row with the keyboard focus

  const ROW = $derived(width < 600 ? 64 : 44);
  const narrow = $derived(width < 760);
  const columns = $derived(
    narrow
      ? 'minmax(100px, 3fr) 96px minmax(0, 2fr) 70px'
      : 'minmax(120px, 4fr) 116px minmax(0, 3fr) minmax(0, 88px) 76px 76px',
  );
  const top = $derived(Math.min(Math.floor(scroll / ROW), tasks.rows.length));
  const first = $derived(Math.max(0, top - AROUND));
  const last = $derived(Math.min(tasks.rows.length, Math.ceil((scroll + height) / ROW) + AROUND));
  const seen = $derived(tasks.rows.slice(first, last));

  $effect(() => {
    if (tasks.more && !tasks.loading && last > tasks.rows.length - 2 * AROUND) tasks.extend();
  });

  export const focus = () => box?.focus();

  function open(id) {
    at = id;
    route.go('tasks', id, {}, Boolean(route.id));
  }

  // With shift, all rows since the last one are selected, too.
  let before = '';
  function pick(id, range) {
    const now = new Set(selected);
    const ids = tasks.rows.map((r) => r.id);
    const [a, b] = [ids.indexOf(range ? before : id), ids.indexOf(id)].sort((x, y) => x - y);
    const add = !selected.has(id);
    for (const one of ids.slice(Math.max(a, 0), b + 1)) add ? now.add(one) : now.delete(one);
    before = id;
    selected = now;
  }

  function key(event) {
    const rows = tasks.rows;
    const page = Math.max(1, Math.floor(height / ROW) - 1);
    const steps = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, Home: -rows.length, End: rows.length };
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key === 'Enter' && at) return open(at);
    if ((event.key === ' ' || event.key === 'x') && at) {
      event.preventDefault();
      return pick(at);
    }
    if (!(event.key in steps)) return;
    event.preventDefault();
    const now = rows.findIndex((r) => r.id === at);
    const next = now < 0 ? first : Math.max(0, Math.min(rows.length - 1, now + steps[event.key]));
    if (!rows[next]) return;
    at = rows[next].id;
    const y = next * ROW;
    if (y < box.scrollTop) box.scrollTop = y;
    else if (y + ROW > box.scrollTop + height) box.scrollTop = y + ROW - height;
    if (route.id) open(at);
  }

  function scrolled() {
    if (!box) return; // the list was removed
    scroll = box.scrollTop;
    const changed = tasks.newer && scroll < ROW;
    tasks.touch(changed ? 0 : top);
  }
</script>

{#if tasks.newer && top > 0}
  <button class="newer small" onclick={() => (box.scrollTop = 0)}><Up size={14} />Newest tasks</button>
{/if}
{#if width > 600}
  <div class="heads" aria-hidden="true" style:width="{width}px" style:--columns={columns}>
    <span>Task</span><span>State</span><span>Reason</span>
    {#if !narrow}<span>Queue</span><span class="n">Duration</span>{/if}
    <span class="n">Created</span>
  </div>
{/if}
<div
  class="list"
  style:--columns={columns}
  role="grid"
  aria-label="Newest tasks"
  aria-rowcount={tasks.more ? -1 : tasks.rows.length}
  aria-busy={tasks.loading}
  aria-multiselectable="true"
  aria-activedescendant={at && seen.some((r) => r.id === at) ? `t-${at}` : undefined}
  tabindex="0"
  bind:this={box}
  bind:clientHeight={height}
  bind:clientWidth={width}
  onscroll={scrolled}
  onkeydown={key}
>
  <div class="all" role="rowgroup" style:height="{tasks.rows.length * ROW}px">
    {#each seen as t, i (t.id)}
      <TaskRow
        task={t}
        index={first + i}
        height={ROW}
        focused={t.id === at}
        selected={selected.has(t.id)}
        onopen={open}
        onpick={pick}
        {narrow}
      />
    {/each}
  </div>
</div>

<style>
  .heads {
    display: grid;
    grid-template-columns: var(--columns);
    gap: var(--gap-3);
    max-width: 100%;
    padding: 6px var(--gap-6);
    font-size: var(--small);
    font-weight: 500;
    color: var(--soft);
  }
  .list {
    flex: 1;
    min-height: 0;
    overflow: hidden auto;
    overflow-anchor: none;
    contain: strict;
    container-type: inline-size;
    border-top: 1px solid var(--line);
  }
  .list:focus-visible {
    outline-offset: -2px;
  }
  .all {
    position: relative;
  }
  .newer {
    position: absolute;
    bottom: var(--gap-5);
    left: 50%;
    z-index: 2;
    transform: translateX(-50%);
    border-radius: 13px;
    box-shadow: var(--shadow-high);
  }
</style>
