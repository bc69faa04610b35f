<script>
  import Braces from '@lucide/svelte/icons/braces';
  import Pencil from '@lucide/svelte/icons/pencil';
  import Trash from '@lucide/svelte/icons/trash-2';
  import Menu from '../base/Menu.svelte';
  import Time from '../base/Time.svelte';
  import Listed from './Listed.svelte';
  import SettingDialog from './SettingDialog.svelte';
  import { listOf, NAME, put, quoted, remove } from './settings.js';

  const list = listOf('variables');
  $effect(() => list.start());
  let dialog = $state();

  const TYPES = { string: 'String', json: 'JSON' };
  const schema = (type) => ({
    required: ['value'],
    properties: {
      value: type === 'string' ? { title: 'Value', type: 'string', format: 'textarea' } : { title: 'Value' },
      description: { title: 'Description', type: 'string' },
    },
  });

  const text = (value) => JSON.stringify(value);
  const before = (v) => v && { value: v.value, description: v.description };

  const edit = (v) =>
    dialog.ask({
      title: v ? `Variable ${v.key}` : 'New variable',
      label: 'Key',
      name: v?.key,
      pattern: NAME,
      types: TYPES,
      type: !v || typeof v.value === 'string' ? 'string' : 'json',
      schema,
      initial: before(v),
      command: (name, { value }) =>
        `windrow variable set ${name} ${value === undefined ? 'VALUE' : quoted(text(value))}`,
      run: (name, values) =>
        put({ path: 'variables', name, body: values, old: v, before: before(v), done: list.refresh }),
    });
  const menu = (v) => [
    { text: 'Edit', icon: Pencil, run: () => edit(v) },
    {
      text: 'Delete',
      icon: Trash,
      danger: true,
      run: () =>
        remove({
          path: 'variables',
          kind: 'variable',
          name: v.key,
          version: v.version,
          text: 'Workflows that read this variable will fail.',
          before: before(v),
          done: list.refresh,
        }),
    },
  ];
</script>

<Listed
  {list}
  title="Variables"
  add="New variable"
  onadd={() => edit()}
  icon={Braces}
  about="Workflows can read variables, such as a limit that you want to change without deploying."
  heads={['Key', 'Value', 'Updated']}
>
  {#snippet row(v)}
    <tr>
      <td>
        <b>{v.key}</b>{#if v.description}<p class="soft small">{v.description}</p>{/if}
      </td>
      <td class="value" data-label="Value"><code class="cut" title={text(v.value)}>{text(v.value)}</code></td>
      <td class="soft" data-label="Updated"><Time at={v.updated_at} /></td>
      <td class="menu-cell"><Menu label="Actions for {v.key}" items={menu(v)} /></td>
    </tr>
  {/snippet}
</Listed>
<SettingDialog bind:this={dialog} />

<style>
  b {
    font-weight: 500;
  }
  .value {
    width: 55%;
    max-width: 0;
  }
  code {
    display: block;
  }
  @media (max-width: 720px) {
    .value {
      grid-column: 1 / -1;
      width: auto;
      max-width: none;
    }
  }
</style>
