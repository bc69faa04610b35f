<script>
  import Blocks from '@lucide/svelte/icons/blocks';
  import UploadIcon from '@lucide/svelte/icons/upload';
  import { client } from '../base/client.svelte.js';
  import Empty from '../base/Empty.svelte';
  import { about, many, span } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Page from '../base/Page.svelte';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import Time from '../base/Time.svelte';
  import { times } from '../base/times.svelte.js';
  import ModulePage from './ModulePage.svelte';
  import { languageOf } from './params.js';
  import Upload from './Upload.svelte';

  // The modules with their tasks, and how these did in the chosen time.
  const modules = new Live((signal) => client.all('modules', signal), { every: 15_000 });
  const stats = new Live((signal) => client.get('stats', { ...times.query, by: 'task' }, signal), { every: 30_000 });
  $effect(() => (route.id ? undefined : modules.start()));
  $effect(() => (route.id ? undefined : stats.start()));

  let upload = $state();
  let page = $state();

  const full = (m, t) => (t.full_name ? t.name : `${m.name}.${t.name}`);
  const owners = $derived(new Map(modules.data?.flatMap((m) => (m.tasks ?? []).map((t) => [full(m, t), m.name]))));
  // Tasks that only an earlier version had count, too.
  const totals = (m) =>
    (stats.data?.groups ?? [])
      .filter((g) => (owners.get(g.name) ?? g.name.split('.')[0]) === m.name)
      .map((g) => g.total);
  const sum = (m, key) => totals(m).reduce((n, total) => n + (total[key] ?? 0), 0);
  const slowest = (m) => Math.max(0, ...totals(m).map((total) => total.run_ms?.p95 ?? 0));
  const GROUPS = 200; // the server merges further ones

  function done(name) {
    if (name) route.go('modules', name);
    modules.refresh();
    page?.touch();
  }
</script>

{#if route.id}
  {#key route.id + route.namespace}<ModulePage
      bind:this={page}
      name={route.id}
      onupload={() => upload.ask(route.id)}
    />{/key}
{:else}
  <Page title="Modules">
    {#snippet actions()}<button class="main" onclick={() => upload.ask()}><UploadIcon />Upload</button>{/snippet}
    {#if modules.fault}<p class="fault" role="alert">{modules.fault}</p>{/if}
    {#if modules.data?.length}
      <table class="cards">
        <thead>
          <tr>
            <th>Module</th><th>Language</th><th>Tasks</th><th class="n">Succeeded</th><th class="n">Failed</th><th
              class="n"
            >
              Slowest (p95)
            </th><th class="n">Version</th><th>Uploaded</th>
          </tr>
        </thead>
        <tbody>
          {#each modules.data as m (m.name)}
            {@const failed = sum(m, 'failure')}
            <tr>
              <td class="name">
                <a class="quiet" href={route.href('modules', m.name)}>{m.name}</a>{#if m.import_errors?.length}<span
                    class="tag t-failure"
                  >
                    {many(m.import_errors.length, 'import error')}
                  </span>{/if}{#if m.warnings?.length}<span class="tag t-retry">
                    {many(m.warnings.length, 'warning')}
                  </span>{/if}
              </td>
              <td class="soft" data-label="Language">{languageOf(m)}</td>
              <td class="tasks soft" data-label="Tasks">
                <span class="cut" title={m.tasks?.map((t) => t.name).join(', ')}>
                  {m.tasks?.map((t) => t.name).join(', ') || '–'}
                </span>
              </td>
              <td class="n" data-label="Succeeded">
                <a class="quiet" href={route.href('tasks', '', { task: m.name, state: 'success' })}>
                  {stats.data ? about(sum(m, 'success')) : '–'}
                </a>
              </td>
              <td class="n" data-label="Failed">
                {#if failed}<a class="bad" href={route.href('tasks', '', { task: m.name, state: 'failure' })}>
                    {about(failed)}
                  </a>{:else}<span class="soft">–</span>{/if}
              </td>
              <td class="n soft" data-label="Slowest">{slowest(m) ? span(slowest(m)) : '–'}</td>
              <td class="n soft" data-label="Version">{m.version}</td>
              <td class="soft" data-label="Uploaded"><Time at={m.created_at} /></td>
            </tr>
          {/each}
        </tbody>
      </table>
      {#if stats.data?.groups.length >= GROUPS}<p class="soft small">The counts leave out rarely used tasks.</p>{/if}
      <p class="soft small">Drop a .py, .js or .wasm file on this page to upload it.</p>
    {:else if modules.data}
      <Empty
        icon={Blocks}
        title="No modules yet"
        text="A module contains your tasks. Drop a .py, .js or .wasm file here, or choose one."
      >
        <button class="main" onclick={() => upload.ask()}><UploadIcon />Upload a module</button>
      </Empty>
    {:else if !modules.fault}
      <Skeleton rows={8} />
    {/if}
  </Page>
{/if}
<Upload bind:this={upload} ondone={done} />

<style>
  .name a {
    font-weight: 500;
  }
  .tag {
    margin-left: var(--gap-2);
    color: var(--tone);
    background: var(--tone-soft);
  }
  .tasks {
    width: 32%;
    max-width: 0;
  }
  .tasks span {
    display: block;
  }
  .bad {
    color: var(--failure);
  }
  @media (max-width: 720px) {
    .tasks {
      grid-column: 1 / -1;
      width: auto;
      max-width: none;
    }
  }
</style>
