<script>
  import Key from '@lucide/svelte/icons/key-round';
  import Pencil from '@lucide/svelte/icons/pencil';
  import Trash from '@lucide/svelte/icons/trash-2';
  import { namesOf } from '../base/format.js';
  import Menu from '../base/Menu.svelte';
  import Time from '../base/Time.svelte';
  import Listed from './Listed.svelte';
  import SettingDialog from './SettingDialog.svelte';
  import { listOf, NAME, put, remove } from './settings.js';

  const list = listOf('secrets');
  $effect(() => list.start());
  let dialog = $state();

  const schema = () => ({
    required: ['value'],
    properties: {
      value: {
        title: 'Secret',
        type: 'string',
        format: 'password',
        description: "The value is stored encrypted. You won't be able to view it again.",
      },
      modules: {
        title: 'Modules',
        type: 'string',
        description: 'Modules that may read the secret, separated by commas. Use * for all.',
      },
      description: { title: 'Description', type: 'string' },
    },
  });
  const bodyOf = (values) => ({
    ...values,
    modules: namesOf(values.modules),
  });
  // The former value is not known, so that a change cannot be undone.
  const edit = (s) =>
    dialog.ask({
      title: s ? `Replace the secret ${s.name}` : 'New secret',
      label: 'Name',
      name: s?.name,
      pattern: NAME,
      schema,
      initial: s && { description: s.description, modules: s.modules?.join(', ') },
      command: (name) => `windrow secret set ${name} --file FILE`,
      run: (name, values) => put({ path: 'secrets', name, body: bodyOf(values), old: s, done: list.refresh }),
    });
  const menu = (s) => [
    { text: 'Replace', icon: Pencil, run: () => edit(s) },
    {
      text: 'Delete',
      icon: Trash,
      danger: true,
      run: () =>
        remove({
          path: 'secrets',
          kind: 'secret',
          name: s.name,
          version: s.version,
          text: 'Connections and tasks that use this secret will fail.',
          done: list.refresh,
        }),
    },
  ];
</script>

<Listed
  {list}
  title="Secrets"
  add="New secret"
  onadd={() => edit()}
  icon={Key}
  about="Connections can refer to a secret as {'${secrets.NAME}'}. A task can read a secret if its module is allowed to."
  heads={['Name', 'Description', 'Modules', 'Updated']}
>
  {#snippet row(s)}
    <tr>
      <td><b>{s.name}</b></td>
      <td class="soft" data-label="Description">{s.description || '–'}</td>
      <td class="soft" data-label="Modules">{s.modules?.join(', ') || '–'}</td>
      <td class="soft" data-label="Updated"><Time at={s.updated_at} /></td>
      <td class="menu-cell"><Menu label="Actions for {s.name}" items={menu(s)} /></td>
    </tr>
  {/snippet}
</Listed>
<SettingDialog bind:this={dialog} />

<style>
  b {
    font-weight: 500;
  }
</style>
