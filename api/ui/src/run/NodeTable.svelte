<script>
  import { count, errorText, span } from '../base/format.js';
  import State from '../base/State.svelte';
  import { label } from '../base/states.js';
  import { times } from '../base/times.svelte.js';
  import { waitText } from '../tasks/waits.js';
  import { others, tookText } from './timeline.js';

  // The nodes of a run as a table that can be sorted.
  let { rows, start, bundles, node, href } = $props();

  const PAGE = 200;
  let want = $state(PAGE);
  let by = $state('');

  const took = (r) => (r.to ? r.to - r.from : -1);
  const ORDERS = {
    took: (a, b) => took(b) - took(a),
    node: (a, b) => a.node.localeCompare(b.node),
    state: (a, b) => label(a.shown).localeCompare(label(b.shown)),
  };
  const sorted = $derived(by ? rows.toSorted(ORDERS[by]) : rows);

  function outcome(r) {
    if (r.error) return errorText(r.error);
    if (r.approval) return r.approval.subject ?? 'Waiting for approval';
    if (r.waits_for) return r.upstream?.length ? `Waiting for ${r.upstream.join(', ')}${others(r)}` : waitText(r);
    if (r.result_digest) return 'A large value';
    return r.state === 'success' && 'result' in r ? JSON.stringify(r.result).replace(/^(.{160}).+/su, '$1 …') : '';
  }
</script>

{#snippet head(name, text)}
  <th aria-sort={by === name ? (name === 'took' ? 'descending' : 'ascending') : undefined} class:n={name === 'took'}>
    <button class="plain small" onclick={() => (by = by === name ? '' : name)}>
      {text}{by === name ? (name === 'took' ? ' ↓' : ' ↑') : ''}
    </button>
  </th>
{/snippet}

<table class="cards">
  <thead>
    <tr>
      {@render head('node', 'Step')}{@render head('state', 'State')}<th>Task</th><th>Started</th>{@render head(
        'took',
        'Duration',
      )}<th>Outcome</th>
    </tr>
  </thead>
  <tbody>
    {#each sorted.slice(0, want) as r (r.node)}
      <tr aria-current={r.node === node ? 'true' : undefined}>
        <td>
          <a class="quiet" href={href(r)}>{r.node}</a>{#if bundles?.get(r.node)?.count}<span class="tag">
              ×{count(bundles.get(r.node).count)}
            </span>{/if}{#if r.callback}<span class="tag">callback</span>{/if}
        </td>
        <td data-label="State"><State state={r.shown} /></td>
        <td class="soft" data-label="Task">
          {r.task?.startsWith('windrow.') ? r.task.slice('windrow.'.length) : r.task}
        </td>
        <td class="soft" data-label="Started" title={times.exact(r.from)}>
          {r.from === undefined ? '' : r.from > start ? `+${span(r.from - start)}` : '0 s'}
        </td>
        <td class="n" data-label="Duration">
          {tookText(r)}{#if r.attempt > 1}<span class="tag">attempt {r.attempt}</span>{/if}
        </td>
        <td class="outcome" class:bad={r.error} data-label="Outcome">
          <span class="cut" title={outcome(r)}>{outcome(r)}</span>
        </td>
      </tr>
    {/each}
  </tbody>
</table>
{#if sorted.length > want}<p>
    <button onclick={() => (want += 5 * PAGE)}>Show more</button>
    <span class="soft">{count(want)} of {count(sorted.length)}</span>
  </p>{/if}

<style>
  th button {
    margin-left: -8px;
    font-weight: 500;
  }
  th.n button {
    margin: 0 -8px 0 0;
  }
  a {
    font-weight: 500;
  }
  .tag {
    margin-left: 6px;
  }
  .outcome {
    width: 40%;
    max-width: 0;
    padding-right: 0;
    color: var(--soft);
  }
  .outcome span {
    display: block;
  }
  .bad {
    color: var(--failure);
  }
  @media (max-width: 720px) {
    .outcome {
      grid-column: 1 / -1;
      width: auto;
      max-width: none;
    }
  }
</style>
