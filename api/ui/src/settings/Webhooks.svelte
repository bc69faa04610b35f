<script>
  import Bell from '@lucide/svelte/icons/bell';
  import Pencil from '@lucide/svelte/icons/pencil';
  import Trash from '@lucide/svelte/icons/trash-2';
  import { client } from '../base/client.svelte.js';
  import { about, namesOf } from '../base/format.js';
  import Menu from '../base/Menu.svelte';
  import { route } from '../base/route.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';
  import Deliveries from './Deliveries.svelte';
  import Listed from './Listed.svelte';
  import SettingDialog from './SettingDialog.svelte';
  import { listOf, NAME, put, quoted, remove } from './settings.js';

  const list = listOf('webhooks');
  $effect(() => list.start());
  let dialog = $state();
  let deliveries = $state();

  const chosen = $derived(list.data?.find((h) => h.name === route.query.name));

  const schema = () => ({
    required: ['url', 'events'],
    properties: {
      url: { title: 'URL', type: 'string', description: 'An https:// URL, or mailto: followed by email addresses' },
      events: {
        title: 'Events',
        type: 'string',
        default: 'task.failure, run.failed',
        description: 'Event types, separated by commas. “run.” matches all run events.',
      },
      connection: { title: 'Connection', type: 'string', description: 'An SMTP connection. Only needed for email.' },
      secret: {
        title: 'Signing secret',
        type: 'string',
        format: 'password',
        description:
          '16 to 256 characters. Leave empty to keep the current one. If you change the host, enter it again.',
      },
      active: { title: 'Active', type: 'boolean', default: true },
    },
  });
  const bodyOf = (v, old) => ({
    ...(old && {
      tasks: old.tasks,
      queues: old.queues,
      labels: old.labels,
      timeout: old.timeout,
      max_attempts: old.max_attempts,
      max_age: old.max_age,
      concurrency: old.concurrency,
    }),
    ...v,
    events: namesOf(v.events),
  });
  const valuesOf = (h) => ({ url: h.url, events: h.events.join(', '), connection: h.connection, active: h.active });

  const edit = (h) =>
    dialog.ask({
      title: h ? `Webhook ${h.name}` : 'New webhook',
      label: 'Name',
      name: h?.name,
      pattern: NAME,
      schema,
      initial: h && valuesOf(h),
      command: (name, v) =>
        `windrow webhook set ${name} ${quoted(v.url ?? 'URL')} --events ${(v.events ?? '').replaceAll(' ', '')}${v.connection ? ` --connection ${v.connection}` : ''}`,
      run: (name, values) =>
        put({
          path: 'webhooks',
          name,
          body: bodyOf(values, h),
          old: h,
          before: h && !values.secret && bodyOf(valuesOf(h), h),
          done: list.refresh,
        }),
    });

  async function test(h) {
    try {
      await client.post(`webhooks/${encodeURIComponent(h.name)}/test`, {});
      toasts.show(`Sent a test event to ${h.name}`);
      route.go('settings', 'webhooks', { name: h.name }, true);
      deliveries?.touch();
    } catch (f) {
      toasts.fail(f);
    }
  }
  const menu = (h) => [
    { text: 'Edit', icon: Pencil, run: () => edit(h) },
    {
      text: 'Delete',
      icon: Trash,
      danger: true,
      run: () =>
        remove({
          path: 'webhooks',
          kind: 'webhook',
          name: h.name,
          version: h.version,
          text: 'Undelivered events will be dropped.',
          done: list.refresh,
        }),
    },
  ];
</script>

<Listed
  {list}
  title="Webhooks"
  add="New webhook"
  onadd={() => edit()}
  icon={Bell}
  about="A webhook notifies another system, or sends an email, when a task or a run fails."
  heads={['Webhook', 'Receiver', 'Events', 'Pending', 'Delivered', 'Given up', 'Test']}
>
  {#snippet row(h)}
    <tr aria-current={h.name === route.query.name ? 'true' : undefined}>
      <td>
        <a class="quiet" href={route.href('settings', 'webhooks', { name: h.name })}>
          {h.name}
        </a>{#if !h.active || h.disabled}<span class="tag t-retry" title={h.disabled}>Stopped</span>{/if}
      </td>
      <td class="url" data-label="Receiver"><span class="cut" title={h.url}>{h.url}</span></td>
      <td class="soft" data-label="Events">{h.events.join(', ')}</td>
      <td data-label="Pending">{about(h.pending)}</td>
      <td data-label="Delivered">{about(h.delivered)}</td>
      <td class:bad={h.given_up} data-label="Given up">
        {about(h.given_up)}{#if h.dropped}<span title="because more than 100,000 were pending">
            , {about(h.dropped)} dropped
          </span>{/if}
      </td>
      <td><button class="small" aria-label="Test {h.name}" onclick={() => test(h)}>Test</button></td>
      <td class="menu-cell"><Menu label="Actions for {h.name}" items={menu(h)} /></td>
    </tr>
    {#if h.disabled}<tr>
        <td class="fault why" colspan="8">{h.name} was stopped: {h.disabled}. Save it again to restart it.</td>
      </tr>{/if}
  {/snippet}
</Listed>
{#if chosen}{#key chosen.name}<Deliveries bind:this={deliveries} name={chosen.name} />{/key}{/if}
<SettingDialog bind:this={dialog} />

<style>
  td a {
    font-weight: 500;
  }
  .tag {
    margin-left: var(--gap-2);
    color: var(--tone);
    background: var(--tone-soft);
  }
  .url {
    width: 28%;
    max-width: 0;
    color: var(--soft);
  }
  .url span {
    display: block;
  }
  .bad {
    color: var(--failure);
  }
  .why {
    white-space: normal;
  }
  @media (max-width: 720px) {
    .url {
      grid-column: 1 / -1;
      width: auto;
      max-width: none;
    }
  }
</style>
