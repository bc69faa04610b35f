<script>
  import { untrack } from 'svelte';
  import Play from '@lucide/svelte/icons/play';

  import Flow from '@lucide/svelte/icons/workflow';
  import { client } from '../base/client.svelte.js';
  import Empty from '../base/Empty.svelte';
  import { errorText, span } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Menu from '../base/Menu.svelte';
  import Page from '../base/Page.svelte';
  import { route } from '../base/route.svelte.js';
  import SearchField from '../base/SearchField.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import Time from '../base/Time.svelte';
  import ImportErrors from '../modules/ImportErrors.svelte';
  import { workflowActions } from './actions.js';
  import { lastEnded, usual } from './dates.js';

  import { Recent } from './recent.svelte.js';
  import RunBars from './RunBars.svelte';
  import StartRun from './StartRun.svelte';

  const tag = $derived(route.query.tag);
  const list = new Live((signal) => client.all('workflows', signal, { tag }), { wakes: (s) => s.runs?.length });
  $effect(() => list.start());

  const modules = new Live((signal) => client.all('modules', signal), { every: 30_000 });
  $effect(() => modules.start());

  const recent = new Recent();
  $effect(() => {
    (route.namespace, client.token);
    return untrack(() => recent.start());
  });

  const search = $derived((route.query.name ?? '').toLowerCase());
  const shown = $derived(
    (list.data ?? []).filter((w) => `${w.name} ${w.description ?? ''}`.toLowerCase().includes(search)),
  );
  const tags = $derived([...new Set([tag, ...(list.data ?? []).flatMap((w) => w.tags ?? [])].filter(Boolean))].sort());
  const set = (change) => route.go('workflows', '', change, true);

  $effect(() => {
    const names = shown.map((w) => w.name);
    untrack(() => recent.want(names));
  });

  let start = $state();

  const last = (dates, ...states) => lastEnded(dates.map((d) => d.run).filter((r) => states.includes(r.state)));
  // The last failure is grey once a later run has succeeded.
  const trouble = (dates) => dates && last(dates, 'failed');
  const recovered = (dates) => last(dates, 'failed', 'success').state === 'success';
  const reason = (r) => `${r.failed_node ? `${r.failed_node}: ` : ''}${r.error ? errorText(r.error) : 'failed'}`;
</script>

<Page title="Workflows">
  {#snippet actions()}
    <a class="button" href={route.href('assets')}>Assets</a>
  {/snippet}
  {#each modules.data ?? [] as module (module.name)}<ImportErrors {module} />{/each}
  {#if list.data?.length || tag}
    <form role="search" aria-label="Filter workflows" onsubmit={(e) => e.preventDefault()}>
      <SearchField label="Search workflows" value={route.query.name} onsearch={(name) => set({ name })} />
      {#each tags as t (t)}
        <a
          class="button small"
          class:on={t === tag}
          href={route.href('workflows', '', { tag: t === tag ? '' : t })}
          aria-current={t === tag ? 'true' : undefined}
        >
          {t}
        </a>
      {/each}
    </form>
  {/if}
  {#if list.fault}<p class="fault" role="alert">{list.fault}</p>{/if}
  {#if shown.length}
    <table class="cards">
      <thead>
        <tr>
          <th>Workflow</th><th>Recent runs</th><th class="n">Median duration</th><th>Next run</th><th>
            Last failure
          </th><th class="menu-cell"><span class="unseen">Actions</span></th>
        </tr>
      </thead>
      <tbody>
        {#each shown as w (w.name)}
          {@const dates = recent.dates.get(w.name)}
          {@const failed = trouble(dates)}
          <tr>
            <td class="name">
              <a class="quiet" href={route.href('workflows', w.name)}>{w.name}</a>{#if w.paused}<span
                  class="tag t-retry"
                >
                  Paused
                </span>{/if}{#if w.running}<a
                  class="tag t-running"
                  href={route.href('runs', '', { workflow: w.name, run: 'running' })}
                >
                  {w.running} running
                </a>{/if}{#if w.queued}<a
                  class="tag"
                  href={route.href('runs', '', { workflow: w.name, run: 'queued' })}
                >
                  {w.queued} queued
                </a>{/if}
              {#if w.description}<p class="soft small cut">{w.description}</p>{/if}
            </td>
            <td class="dates">
              {#if dates}<RunBars {dates} name={w.name} />{/if}
            </td>
            <td class="n soft usual">{span(usual((dates ?? []).map((d) => d.run))) || '–'}</td>
            <td class="soft" data-label="Next run">
              {#if w.next_fires?.length && !w.paused}<Time at={w.next_fires[0]} />{/if}
            </td>
            <td class="reason">
              {#if failed}<a
                  class="cut"
                  class:recovered={recovered(dates)}
                  href={route.href('runs', failed.id)}
                  title={reason(failed)}
                >
                  {reason(failed)}
                </a>{/if}
            </td>
            <td class="menu-cell">
              <span class="row">
                <button
                  class="plain icon small"
                  aria-label="Run {w.name}"
                  title="Run"
                  onclick={() => start.ask(w.name)}
                >
                  <Play />
                </button>
                <Menu label="Actions for {w.name}" items={workflowActions(w, list.refresh)} />
              </span>
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
  {:else if list.data && (tag || search)}
    <Empty icon={Flow} title="No workflows match" text="Try another name or tag.">
      <button onclick={() => set({ tag: '', name: '' })}>Clear filters</button>
    </Empty>
  {:else if list.data}
    <Empty
      icon={Flow}
      title="No workflows yet"
      text="A workflow runs tasks in order, on a schedule or when you start it."
    >
      <a class="button main" href={route.href('modules')}>Upload a module</a>
    </Empty>
  {:else if !list.fault}
    <Skeleton rows={8} />
  {/if}
</Page>
<StartRun bind:this={start} />

<style>
  form {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--gap-2);
  }

  .on {
    background: var(--selected);
    border-color: var(--accent);
  }
  a.button {
    color: var(--ink);
  }
  .name {
    max-width: 300px;
  }
  .name a.quiet {
    font-weight: 500;
  }
  .tag {
    margin-left: var(--gap-2);
  }
  .tag.t-retry,
  .tag.t-running {
    color: var(--tone);
    background: var(--tone-soft);
  }
  .reason {
    width: 30%;
    max-width: 0;
  }
  .reason a {
    display: block;
    color: var(--failure);
  }
  .row {
    display: flex;
  }
  @media (max-width: 1100px) {
    .name {
      max-width: 220px;
    }
  }
  @media (max-width: 720px) {
    .name,
    .reason {
      width: auto;
      max-width: none;
    }
    .reason {
      grid-column: 1 / -1;
    }
    .usual {
      display: none;
    }
    .name {
      padding-right: 72px !important;
    }
  }
  .reason .recovered {
    color: var(--soft);
  }
</style>
