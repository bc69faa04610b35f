<script>
  import Pencil from '@lucide/svelte/icons/pencil';
  import Plug from '@lucide/svelte/icons/plug';
  import Trash from '@lucide/svelte/icons/trash-2';
  import { client } from '../base/client.svelte.js';
  import { span } from '../base/format.js';
  import Menu from '../base/Menu.svelte';
  import { address, schemaOf, settingsOf, TYPES, valuesOf } from './connections.js';
  import Listed from './Listed.svelte';
  import SettingDialog from './SettingDialog.svelte';
  import { listOf, NAME, put, quoted, remove } from './settings.js';

  const list = listOf('connections');
  $effect(() => list.start());

  let dialog = $state();
  let results = $state({}); // of tests by name; null while a test runs

  async function test(name) {
    results[name] = null;
    try {
      results[name] = await client.post(`connections/${encodeURIComponent(name)}/test`, {});
    } catch (f) {
      results[name] = { ok: false, error: f.message };
    }
  }

  const types = { ...Object.fromEntries(Object.entries(TYPES).map(([type, t]) => [type, t.title])), uri: 'From a URL' };
  const command = (name, v, type) =>
    `windrow connection set ${name}${v.uri ? ` ${quoted(v.uri)}` : ` --type ${type}`}${v.host ? ` --host ${quoted(v.host)}` : ''}${v.login ? ` --login ${quoted(v.login)}` : ''}${v.password ? ' --ask-password' : ''}`;
  // The stored secrets are never sent back, so that a change cannot be undone.
  const edit = (c) =>
    dialog.ask({
      title: c ? `Connection ${c.name}` : 'New connection',
      label: 'Name',
      name: c?.name,
      pattern: NAME,
      types: c ? undefined : types,
      type: c?.type,
      schema: (type) => schemaOf(type, Boolean(c)),
      initial: c && valuesOf(c),
      command,
      action: 'Save and test',
      run: async (name, values, type) => {
        await put({ path: 'connections', name, body: settingsOf(type, values, c), old: c, done: list.refresh });
        test(name);
      },
    });
  const menu = (c) => [
    { text: 'Edit', icon: Pencil, run: () => edit(c) },
    {
      text: 'Delete',
      icon: Trash,
      danger: true,
      run: () =>
        remove({
          path: 'connections',
          kind: 'connection',
          name: c.name,
          version: c.version,
          text: 'Tasks that use this connection will fail.',
          done: list.refresh,
        }),
    },
  ];
  const outcome = (r) =>
    r.ok ? `Connected: ${r.server_version || 'server'} ${r.tls ? 'with' : 'without'} TLS, ${span(r.took_ms)}` : r.error;
</script>

<Listed
  {list}
  title="Connections"
  add="New connection"
  onadd={() => edit()}
  icon={Plug}
  about="A connection lets tasks use a database or another system without knowing its password."
  heads={['Connection', 'Type', 'Address', 'Login', 'Modules', 'Test']}
>
  {#snippet row(c)}
    <tr>
      <td>
        <b>{c.name}</b>{#if c.description}<p class="soft small">{c.description}</p>{/if}
      </td>
      <td data-label="Type">
        {TYPES[c.type]?.title ?? c.type}{#if !TYPES[c.type]}<span class="tag" title="Tasks cannot use this type.">
            stored only
          </span>{/if}
      </td>
      <td class="mono address" data-label="Address">{address(c)}</td>
      <td class="soft" data-label="Login">{c.login || '–'}</td>
      <td class="soft" data-label="Modules">{c.modules?.join(', ') || 'all'}</td>
      <td class="test">
        {#if results[c.name]}<span role="status" class:good={results[c.name].ok} class:fault={!results[c.name].ok}>
            {outcome(results[c.name])}
          </span>{/if}
        <button
          class="small"
          disabled={results[c.name] === null}
          aria-label="Test {c.name}"
          onclick={() => test(c.name)}
        >
          {results[c.name] === null ? 'Testing …' : 'Test'}
        </button>
      </td>
      <td class="menu-cell"><Menu label="Actions for {c.name}" items={menu(c)} /></td>
    </tr>
  {/snippet}
</Listed>
<SettingDialog bind:this={dialog} />

<style>
  b {
    font-weight: 500;
  }
  .tag {
    margin-left: var(--gap-2);
  }
  .test {
    white-space: normal;
    overflow-wrap: anywhere;
  }
  .test span {
    margin-right: var(--gap-2);
  }
  .good {
    color: var(--success);
  }
  .address {
    grid-column: 1 / -1;
  }
</style>
