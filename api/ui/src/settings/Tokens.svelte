<script>
  import Key from '@lucide/svelte/icons/key-round';
  import Replace from '@lucide/svelte/icons/refresh-cw';
  import Revoke from '@lucide/svelte/icons/ban';
  import { client } from '../base/client.svelte.js';
  import { ask } from '../base/confirm.svelte.js';
  import Copy from '../base/Copy.svelte';
  import Dialog from '../base/Dialog.svelte';
  import { me } from '../base/me.svelte.js';
  import Menu from '../base/Menu.svelte';
  import Time from '../base/Time.svelte';
  import { times } from '../base/times.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';
  import Listed from './Listed.svelte';
  import { listOf } from './settings.js';
  import { ADMIN, newToken, roleTitle } from './token.js';
  import TokenDialog from './TokenDialog.svelte';

  // The access tokens that allow no more than the user's own one.
  const list = listOf('tokens');
  $effect(() => list.start());

  let create = $state();
  let fresh = $state(''); // the text of a new token

  // Only a token with all rights sees the administrator's token.
  const admin = $derived(Boolean(list.data?.some((t) => t.id === ADMIN)));
  const namespacesOf = (t) => {
    const all = new Set([...t.namespaces, ...(t.more_roles ?? []).flatMap((more) => more.namespaces)]);
    return all.has('*') ? 'all' : [...all].join(', ');
  };
  const expired = (t) => t.expires_at && Date.parse(t.expires_at) < times.now;

  const revoke = (t) =>
    ask({
      title: `Revoke the token ${t.name}?`,
      text: "It stops working on all nodes within a second. This can't be undone.",
      command: `windrow auth token revoke ${t.name}`,
      action: 'Revoke',
      danger: true,
      run: async () => {
        await client.remove(`tokens/${t.id}`);
        toasts.show(`Revoked ${t.name}`);
        list.refresh();
      },
    });

  const replace = () =>
    ask({
      title: "Replace the administrator's token?",
      text: "The old token stops working immediately, so every client that uses it will need the new one. This can't be undone.",
      command: 'windrow auth token rotate --token-file admin.token',
      action: 'Replace the token',
      danger: true,
      run: async () => {
        const token = newToken();
        await client.post('tokens/admin/rotate', { token });
        if (client.token) client.useToken(token);
        fresh = token;
      },
    });

  const menu = (t) => [
    t.id === ADMIN
      ? { text: 'Replace', icon: Replace, danger: true, run: replace }
      : { text: 'Revoke', icon: Revoke, danger: true, run: () => revoke(t) },
  ];

  function made(token) {
    fresh = token;
    list.refresh();
  }
</script>

{#if me.data && !me.data.name}<p class="soft">
    This node accepts requests without a token. Start it with <code>--auth token</code> to require one.
  </p>{/if}
<Listed
  {list}
  title="Tokens"
  add="New token"
  onadd={() => create.ask(admin)}
  icon={Key}
  about="A token gives a person or an application access to one or more namespaces."
  heads={['Name', 'Role', 'Namespaces', 'Last used', 'Expires', 'Created']}
>
  {#snippet row(t)}
    <tr>
      <td><b>{t.id === ADMIN ? 'Administrator' : t.name}</b></td>
      <td data-label="Role">
        {[t.role, ...(t.more_roles ?? []).map((more) => more.role)]
          .map(roleTitle)
          .join(', ')}{#each t.rights ?? [] as r (r)}<span class="tag">+ {r}</span>{/each}
      </td>
      <td class="names" data-label="Namespaces">{namespacesOf(t)}</td>
      <td class="soft" data-label="Last used">
        {#if t.last_used_at}<Time at={t.last_used_at} />{:else}–{/if}
      </td>
      <td class="soft" class:fault={expired(t)} data-label="Expires">
        {#if t.expires_at}{expired(t) ? 'expired ' : ''}<Time at={t.expires_at} />{:else}never{/if}
      </td>
      <td class="soft" data-label="Created">
        <Time at={t.created_at} />{#if t.created_by}{' '}by {t.created_by}{/if}
      </td>
      <td class="menu-cell"><Menu label="Actions for {t.name}" items={menu(t)} /></td>
    </tr>
  {/snippet}
</Listed>
<TokenDialog bind:this={create} ondone={made} />
<Dialog
  open={Boolean(fresh)}
  title="Copy the token"
  text="The cluster stores only its hash, so you won't be able to see it again."
  onclose={() => (fresh = '')}
>
  <p class="fresh"><code>{fresh}</code><Copy text={fresh} label="Copy the token" /></p>
  <div class="buttons end"><button class="main" onclick={() => (fresh = '')}>Done</button></div>
</Dialog>

<style>
  b {
    font-weight: 500;
  }
  .tag {
    margin-left: var(--gap-2);
  }
  .names {
    white-space: normal;
  }
  .fresh {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
    padding: var(--gap-2) var(--gap-3);
    border-radius: var(--round);
    background: var(--success-soft);
    overflow-wrap: anywhere;
  }
  .fresh code {
    flex: 1;
    user-select: all;
  }
  .end {
    justify-content: flex-end;
  }
</style>
