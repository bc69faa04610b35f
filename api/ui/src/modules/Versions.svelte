<script>
  /** @import { Module } from '../base/api.js' */
  import Code from '@lucide/svelte/icons/code';
  import Trash from '@lucide/svelte/icons/trash-2';
  import Undo from '@lucide/svelte/icons/undo-2';
  import { client } from '../base/client.svelte.js';
  import { ask } from '../base/confirm.svelte.js';
  import { count, span } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Menu from '../base/Menu.svelte';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import Time from '../base/Time.svelte';
  import { toasts } from '../base/toasts.svelte.js';
  import { byVersion } from './params.js';

  // The versions of a module. The last finished tasks show whether a new one
  // fails more often or is slower.
  /** @type {{name: string, module: Module, ondone: Function}} */
  let { name, module, ondone } = $props();

  const SAMPLE = 1000; // tasks

  const path = $derived(/** @type {const} */ (`modules/${encodeURIComponent(name)}`));
  const tasks = new Live(
    (signal) => client.get('tasks', { task: name, state: 'success,failure', limit: SAMPLE }, signal),
    { every: 15_000 },
  );
  $effect(() => tasks.start());

  const versions = $derived(module.history);
  const author = (v) => v.pushed_by ?? v.commit?.author;

  const results = $derived(byVersion(tasks.data?.items ?? []));

  // A rounded 0 % or 100 % would mean none or all.
  function failed(r) {
    const share = Math.round((100 * r.failed) / r.ended);
    return `${count(r.failed)}${share % 100 ? ` (${share} %)` : ''}`;
  }

  const remove = (v) =>
    ask({
      title: `Delete version ${v} of ${name}?`,
      text: "New tasks use the newest remaining version. This can't be undone.",
      command: `windrow module delete ${name} --version ${v}`,
      action: 'Delete',
      danger: true,
      run: async () => {
        await client.fetch(path, { method: 'DELETE', query: { version: v } });
        toasts.show(`Deleted version ${v}`);
        ondone();
      },
    });

  const rollBack = (v) =>
    ask({
      title: `Roll ${name} back to version ${v}?`,
      text: 'This creates a new version with the old code, workflows and schedules. Active runs keep the version they started with.',
      command: `windrow rollback ${name} --to ${v}`,
      action: 'Roll back',
      run: async () => {
        const got = await client.post(`${path}/rollback`, { version: v });
        toasts.show(`Version ${got.version} has the code of version ${v}`);
        ondone();
      },
    });

  const menu = (v) => [
    module.kind === 'script' && {
      text: 'View source',
      icon: Code,
      href: route.href('modules', name, { view: 'source', version: v }),
    },
    v !== module.version && { text: 'Roll back to this version', icon: Undo, run: () => rollBack(v) },
    versions.length > 1 && { text: 'Delete', icon: Trash, danger: true, run: () => remove(v) },
  ];
</script>

<Section title="Versions" count={module.versions?.length}>
  <table class="cards">
    <thead>
      <tr>
        <th>Version</th><th>Change</th><th>Uploaded</th><th class="n">Finished tasks</th><th class="n">Failed</th><th
          class="n"
        >
          Median duration
        </th><th class="menu-cell"><span class="unseen">Actions</span></th>
      </tr>
    </thead>
    <tbody>
      {#each versions as v (v.version)}
        {@const r = results.get(v.version)}
        <tr>
          <td>
            <b>{v.version}</b>{#if v.version === module.version}<span class="tag">Current</span>{/if}
          </td>
          <td data-label="Change">
            {#if v.rollback_of}Rollback to version {v.rollback_of}{:else if v.commit}<span
                class="mono soft"
                title={v.commit.id}
              >
                {v.commit.id.slice(0, 7)}
              </span>
              {v.commit.subject}{:else}–{/if}{#if v.commit?.modified}<span class="tag t-retry">
                Uncommitted changes
              </span>{/if}
          </td>
          <td class="soft" data-label="Uploaded">
            <Time at={v.created_at} />{#if author(v)}{' '}by {author(v)}{/if}
          </td>
          <td class="n" data-label="Finished tasks">{r ? count(r.ended) : '–'}</td>
          <td class="n" class:bad={r?.failed} data-label="Failed">{r?.failed ? failed(r) : '–'}</td>
          <td class="n" data-label="Median duration">{r ? span(r.usual) : '–'}</td>
          <td class="menu-cell"><Menu label="Actions for version {v.version}" items={menu(v.version)} /></td>
        </tr>
      {/each}
    </tbody>
  </table>
  <p class="soft small">
    {#if versions.length < module.versions?.length}Showing the newest {versions.length} versions.{/if}
    {#if tasks.data?.next_cursor}The counts cover the newest {count(tasks.data.items.length)} finished tasks.{/if}
  </p>
</Section>

<style>
  b {
    font-weight: 500;
  }
  .tag {
    margin-left: var(--gap-2);
  }
  .bad {
    color: var(--failure);
  }
  p {
    margin-top: var(--gap-2);
  }
</style>
