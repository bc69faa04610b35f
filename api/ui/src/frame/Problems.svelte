<script>
  /** @import { SystemProblem } from '../base/api.js' */
  import Fine from '@lucide/svelte/icons/circle-check';
  import Warning from '@lucide/svelte/icons/triangle-alert';
  import { route } from '../base/route.svelte.js';

  // What is wrong with the cluster or with an object in it. Each line leads to
  // the place where it can be solved.
  /** @type {{problems: SystemProblem[]}} */
  let { problems } = $props();

  const PLACE = { webhook: ['settings', 'webhooks'], schedule: ['schedules'], backfill: ['schedules'] };
  const href = (p) => route.href(...(PLACE[p.about] ?? ['queues']));
</script>

{#each problems as p (p.about + p.name + p.text)}
  <a class="t-{p.severity === 'error' ? 'failure' : 'retry'}" href={href(p)}><Warning /><span>{p.text}</span></a>
{:else}
  <p class="t-success"><Fine /><span>All servers, workers, queues, schedules and webhooks are healthy.</span></p>
{/each}

<style>
  a,
  p {
    display: flex;
    gap: var(--gap-2);
    padding: 6px var(--gap-2);
    border-radius: var(--round);
    color: var(--ink);
  }
  a:hover {
    background: var(--hover);
    text-decoration: none;
  }
  a :global(svg),
  p :global(svg) {
    margin-top: 2px;
    color: var(--tone);
  }
  span {
    min-width: 0;
    overflow-wrap: anywhere;
  }
</style>
