<script>
  import Down from '@lucide/svelte/icons/arrow-down';
  import Pencil from '@lucide/svelte/icons/pencil';
  import Split from '@lucide/svelte/icons/split';
  import Trash from '@lucide/svelte/icons/trash-2';
  import Up from '@lucide/svelte/icons/arrow-up';
  import { ABSENT, client } from '../base/client.svelte.js';
  import { Live } from '../base/live.svelte.js';
  import Menu from '../base/Menu.svelte';
  import { toasts } from '../base/toasts.svelte.js';
  import Listed from './Listed.svelte';
  import SettingDialog from './SettingDialog.svelte';
  import { quoted } from './settings.js';

  const list = new Live((signal) => client.get('routes', {}, signal), { every: 15_000 });
  $effect(() => list.start());
  const routes = $derived(list.data?.routes);
  let dialog = $state();

  // These options have a field. All others are edited as JSON.
  const FIELDS = {
    queue: { title: 'Queue', type: 'string' },
    priority: { title: 'Priority', type: 'integer', minimum: 0, maximum: 9, description: '9 runs first' },
    timeout: { title: 'Timeout', type: 'string', description: 'Per attempt, such as 5m' },
    memory: { title: 'Memory', type: 'string', description: 'For example, 256MiB' },
    rate_limit: {
      title: 'Rate limit',
      type: 'string',
      description: 'Across the cluster, such as 100/m',
    },
    pool: { title: 'Pool', type: 'string' },
  };
  const schema = () => ({
    required: ['match'],
    properties: {
      match: { title: 'Tasks', type: 'string', description: 'A pattern such as etl.*' },
      ...FIELDS,
      rest: { title: 'Other options', type: 'object' },
    },
  });
  const flags = (r) =>
    Object.keys(FIELDS)
      .filter((k) => r[k] !== undefined && r[k] !== '')
      .map((k) => (k === 'rate_limit' ? `--option ${k}=${quoted(r[k])}` : `--${k} ${quoted(r[k])}`))
      .join(' ');

  // All routes are stored together. before is the list, with its version, on which the change is based.
  async function save(before, changed, text) {
    const store = (all, version) => client.put('routes', { routes: all }, version).finally(list.refresh);
    const saved = await store(changed, before.version ?? ABSENT);
    toasts.show(text, { undo: () => store(before.routes, saved.version) });
  }

  function edit(r) {
    const before = list.data;
    const { match, ...options } = r ?? {};
    const known = Object.fromEntries(Object.entries(options).filter(([k]) => k in FIELDS));
    const rest = Object.fromEntries(Object.entries(options).filter(([k]) => !(k in FIELDS)));
    dialog.ask({
      title: r ? `Route ${match}` : 'New route',
      text: 'The first matching route provides defaults. Options on the call or in the module take precedence.',
      schema,
      initial: r && {
        match,
        ...known,
        ...(Object.keys(rest).length && { rest }),
      },
      command: (_, v) => `windrow queue route set ${quoted(v.match ?? 'PATTERN')} ${flags(v)}`,
      run: (_, { rest: other, ...v }) => {
        const filled = Object.entries(v).filter(([, value]) => value !== '');
        const next = { ...Object.fromEntries(filled), ...other };
        return save(
          before,
          r ? before.routes.map((x) => (x.match === match ? next : x)) : [...before.routes, next],
          `Saved the route ${v.match}`,
        );
      },
    });
  }

  const quietly = (change) => change.catch((f) => toasts.fail(f));
  function move(r, by) {
    const all = routes.filter((x) => x !== r);
    all.splice(routes.indexOf(r) + by, 0, r);
    quietly(save(list.data, all, `Moved the route ${r.match}`));
  }
  const menu = (r) => [
    { text: 'Edit', icon: Pencil, run: () => edit(r) },
    { text: 'Move up', icon: Up, disabled: routes[0] === r, run: () => move(r, -1) },
    { text: 'Move down', icon: Down, disabled: routes.at(-1) === r, run: () => move(r, 1) },
    {
      text: 'Delete',
      icon: Trash,
      danger: true,
      run: () =>
        quietly(
          save(
            list.data,
            routes.filter((x) => x !== r),
            `Deleted the route ${r.match}`,
          ),
        ),
    },
  ];
  const options = (r) => Object.entries(r).filter(([k]) => k !== 'match');
</script>

<Listed
  list={{ data: routes, fault: list.fault }}
  title="Routes"
  add="New route"
  onadd={() => edit()}
  icon={Split}
  about="A route sets options for tasks whose names match a pattern. For example, it can send a module's tasks to one queue."
  heads={['Tasks', 'Options']}
>
  {#snippet row(r)}
    <tr>
      <td class="mono match">{r.match}</td>
      <td class="options" data-label="Options">
        {#each options(r) as [k, v] (k)}<span class="tag">
            {k.replaceAll('_', ' ')}: {typeof v === 'object' ? JSON.stringify(v) : v}
          </span>{/each}
      </td>
      <td class="menu-cell"><Menu label="Actions for {r.match}" items={menu(r)} /></td>
    </tr>
  {/snippet}
</Listed>
<SettingDialog bind:this={dialog} />

<style>
  .options {
    width: 75%;
    white-space: normal;
  }
  .match {
    font-weight: 500;
  }
  .tag {
    margin: 2px 4px 2px 0;
  }
</style>
