<script>
  /** @import { MapItems } from '../base/api.js' */
  import { count, errorText } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import State from '../base/State.svelte';

  // The items of a map, failed ones first.
  /** @type {{items: MapItems}} */
  let { items } = $props();

  const FIRST = 8;
  let all = $state(false);

  const shown = $derived(all ? items.first : items.first.slice(0, FIRST));
  const summary = $derived(
    [items.failed && `${count(items.failed)} failed`, `${count(items.succeeded)} of ${count(items.total)} succeeded`]
      .filter(Boolean)
      .join(', '),
  );
</script>

<section aria-label="Items">
  <h3>Items <span class="soft">{summary}</span></h3>
  <ul>
    {#each shown as { index, task } (index)}
      <li>
        <span class="soft n">{index}</span>
        <a class="quiet cut" href={route.href('tasks', task.id)} title={task.arguments}>
          {task.arguments || task.task}
        </a>
        <State state={task.state} />
        {#if task.error}<p class="cut small" title={errorText(task.error)}>{errorText(task.error)}</p>{/if}
      </li>
    {/each}
  </ul>
  {#if shown.length < items.first.length}
    <button class="small" onclick={() => (all = true)}>Show {count(items.first.length - shown.length)} more</button>
  {:else if shown.length < items.total}
    <p class="soft small">
      To find another item, <a href={route.href('tasks', '', { task: items.first[0]?.task.task })}>
        search the tasks
      </a> for its argument.
    </p>
  {/if}
</section>

<style>
  h3 {
    font-weight: 600;
    color: var(--ink);
  }
  h3 span {
    margin-left: var(--gap-1);
    font-weight: 400;
  }
  ul {
    margin: 0 0 var(--gap-2);
    padding: 0;
    list-style: none;
  }
  li {
    display: grid;
    grid-template-columns: minmax(20px, auto) minmax(0, 1fr) auto;
    align-items: center;
    gap: 0 var(--gap-3);
    padding: 6px 0;
    border-bottom: 1px solid var(--line-soft);
  }
  li a {
    line-height: 24px;
  }
  li p {
    grid-column: 2 / -1;
    color: var(--failure);
  }
</style>
