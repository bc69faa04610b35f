<script>
  import Download from '@lucide/svelte/icons/download';
  import Play from '@lucide/svelte/icons/play';
  import Stop from '@lucide/svelte/icons/circle-stop';
  import Trash from '@lucide/svelte/icons/trash-2';
  import UploadIcon from '@lucide/svelte/icons/upload';
  import { client } from '../base/client.svelte.js';
  import { ask } from '../base/confirm.svelte.js';
  import { bytes, many } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Menu from '../base/Menu.svelte';
  import Notice from '../base/Notice.svelte';
  import Page from '../base/Page.svelte';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import Tabs from '../base/Tabs.svelte';
  import { toasts } from '../base/toasts.svelte.js';
  import ImportErrors from './ImportErrors.svelte';
  import { languageOf, paramsOf } from './params.js';
  import RunTask from './RunTask.svelte';
  import Source from './Source.svelte';
  import Versions from './Versions.svelte';

  // One module: its tasks with their parameters, its versions, and what else it
  // contains.
  let { name, onupload } = $props();

  const path = $derived(/** @type {const} */ (`modules/${encodeURIComponent(name)}`));
  const live = new Live((signal) => client.exact(path, {}, signal), { every: 15_000 });
  $effect(() => live.start());
  export const touch = () => live.refresh();

  let run = $state();

  const m = $derived(live.data);
  const source = $derived(m?.kind === 'script' && route.query.view === 'source');
  const tabs = $derived([
    {
      name: 'tasks',
      text: 'Tasks and versions',
      href: route.href('modules', name, { view: '', version: '', find: '', file: '' }),
    },
    { name: 'source', text: 'Source', href: route.href('modules', name, { view: 'source' }) },
  ]);
  const full = (t) => (t.full_name ? t.name : `${name}.${t.name}`);

  async function steer(action) {
    const post = async (what) => {
      await client.post(`${path}/${what}`, {});
      live.refresh();
    };
    try {
      await post(action);
      toasts.show(action === 'stop' ? `Stopped ${name}. Its tasks are on hold.` : `Resumed ${name}`, {
        undo: () => post(action === 'stop' ? 'resume' : 'stop'),
      });
    } catch (f) {
      toasts.fail(f);
    }
  }

  const stop = () =>
    ask({
      title: `Stop ${name}?`,
      text: 'This stops the running tasks and rejects new calls until you resume the module. Waiting and interrupted tasks run after that, except interrupted tasks that were acknowledged early.',
      command: `windrow module stop ${name}`,
      action: 'Stop',
      run: () => steer('stop'),
    });

  const remove = () =>
    ask({
      title: `Delete ${name}?`,
      text: "This deletes all versions of the module with its workflows and schedules. This can't be undone.",
      preview: () => [
        ...m.tasks.map((t) => `Task ${full(t)}`),
        ...(m.workflows ?? []).map((w) => `Workflow ${w.name}`),
        ...(m.schedules ?? []).map((s) => `Schedule ${s.name}`),
      ],
      command: `windrow module delete ${name}`,
      action: 'Delete',
      danger: true,
      run: async () => {
        await client.remove(path);
        toasts.show(`Deleted ${name}`);
        route.go('modules');
      },
    });

  const download = () =>
    client.download(`${name}.${m.kind === 'script' ? 'tar.gz' : 'wasm'}`, `${path}/wasm`).catch((f) => toasts.fail(f));

  const menu = $derived([
    { text: 'Download', icon: Download, run: download },
    m?.stopped ? { text: 'Resume', icon: Play, run: () => steer('resume') } : { text: 'Stop', icon: Stop, run: stop },
    { text: 'Delete', icon: Trash, danger: true, run: remove },
  ]);
</script>

<Page
  title={name}
  up={{ text: 'Modules', href: route.href('modules') }}
  text={m &&
    [`Version ${m.version}`, languageOf(m), bytes(m.size), m.in_use_by && 'in use'].filter(Boolean).join(' · ')}
>
  {#snippet actions()}
    <button onclick={onupload}><UploadIcon />Upload a new version</button>
    {#if m}<Menu label="Actions for the module" items={menu} />{/if}
  {/snippet}
  {#if live.fault}<p class="fault" role="alert">{live.fault}</p>{/if}
  {#if m?.kind === 'script'}<Tabs label="Views" {tabs} current={source ? 'source' : 'tasks'} />{/if}
  {#if source}
    <Source {name} version={Number(route.query.version) || m.version} find={route.query.find} />
  {:else if m}
    {#if m.stopped}<Notice tone="retry">
        This module is stopped. Its tasks are on hold. <button class="small" onclick={() => steer('resume')}>
          Resume
        </button>
      </Notice>{/if}
    <ImportErrors module={m} open />
    {#if m.warnings?.length}
      <Notice tone="retry" summary="{many(m.warnings.length, 'line')} of the code may behave differently in a sandbox">
        <ul class="warnings">
          {#each m.warnings as w (w)}<li class="mono">{w}</li>{/each}
        </ul>
      </Notice>
    {/if}
    <Section title="Tasks" count={m.tasks.length} href={route.href('tasks', '', { task: name })}>
      <ul class="tasks">
        {#each m.tasks as t (t.name)}
          <li>
            <div>
              <a class="quiet" href={route.href('tasks', '', { task: full(t) })}>{full(t)}</a>
              {#if t.description}<p class="soft">{t.description}</p>{/if}
              <p class="params">
                {#each paramsOf(t.params) as p (p.name)}<span title={p.about}>
                    <b>{p.name}</b>
                    {p.type}{p.required ? '' : ', optional'}
                  </span>{:else}<span>{t.params ? 'No parameters' : 'Any input'}</span>{/each}
              </p>
            </div>
            <button aria-label="Run {full(t)}" onclick={() => run.ask(full(t), t, m)}><Play />Run</button>
          </li>
        {/each}
      </ul>
    </Section>
    <Versions {name} module={m} ondone={live.refresh} />
    {#if m.workflows?.length || m.schedules?.length}
      <Section title="Workflows and schedules">
        <p class="links">
          {#each m.workflows ?? [] as w (w.name)}<a class="button small" href={route.href('workflows', w.name)}>
              {w.name}
            </a>{/each}{#each m.schedules ?? [] as s (s.name)}<a
              class="button small"
              href={route.href('schedules', s.name)}
            >
              {s.name}
            </a>{/each}
        </p>
      </Section>
    {/if}
  {:else if !live.fault}
    <Skeleton rows={8} />
  {/if}
</Page>
<RunTask bind:this={run} />

<style>
  .warnings {
    margin: var(--gap-2) 0 0;
    padding-left: var(--gap-4);
  }
  .tasks {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  .tasks li {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: var(--gap-4);
    padding: var(--gap-3) 0;
    border-bottom: 1px solid var(--line-soft);
  }
  .tasks div {
    min-width: 0;
  }
  .tasks a {
    font-weight: 500;
    overflow-wrap: anywhere;
  }
  .params {
    display: flex;
    flex-wrap: wrap;
    gap: 4px var(--gap-3);
    margin-top: 4px;
    font-size: var(--small);
    color: var(--soft);
  }
  b {
    font-weight: 500;
    color: var(--ink);
  }
  .links {
    display: flex;
    flex-wrap: wrap;
    gap: var(--gap-2);
    padding-top: var(--gap-3);
  }
  .links a {
    color: var(--ink);
  }
</style>
