<script>
  /** @import { OpenApproval } from './api.js' */
  import Answer from './Answer.svelte';
  import { brief } from './format.js';
  import { overview } from './overview.svelte.js';
  import { route } from './route.svelte.js';
  import Time from './Time.svelte';
  import { times } from './times.svelte.js';
  import { toasts } from './toasts.svelte.js';

  // Questions to people, with their buttons in place.
  /** @type {{approvals: OpenApproval[]}} */
  let { approvals } = $props();

  const path = (a) => `runs/${encodeURIComponent(a.run_id)}/tasks/${encodeURIComponent(a.node)}/answer`;

  function done(a, verb) {
    toasts.show(`${verb}: ${a.subject || a.node}`);
    overview.refresh();
  }
</script>

<ul>
  {#each approvals as a (a.run_id + a.node)}
    <li>
      <p>{a.subject || `${a.node} is waiting for approval`}</p>
      <p class="soft small">
        <a class="quiet" href={route.href('runs', a.run_id, { node: a.node })}>
          {a.workflow} · {a.logical_date ? times.runDate(a) : `run ${brief(a.run_id)}`}
        </a>, asked <Time at={a.since} />{#if a.expires_at}, expires <Time at={a.expires_at} />{/if}
      </p>
      <Answer bare request={a.approval} path={path(a)} ondone={(verb) => done(a, verb)} />
    </li>
  {/each}
</ul>

<style>
  ul {
    display: grid;
    gap: var(--gap-4);
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: grid;
    gap: 4px;
  }
  li + li {
    padding-top: var(--gap-4);
    border-top: 1px solid var(--line-soft);
  }
  p {
    overflow-wrap: anywhere;
  }
  li > :global(form) {
    margin-top: 6px;
  }
</style>
