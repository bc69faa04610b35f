<script>
  import LogOut from '@lucide/svelte/icons/log-out';
  import User from '@lucide/svelte/icons/circle-user-round';
  import { client } from '../base/client.svelte.js';
  import { me, rolesOf, signOut } from '../base/me.svelte.js';
  import Menu from '../base/Menu.svelte';
  import { route } from '../base/route.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';

  // Shows who uses the web UI. Without authentication, everybody is the same.
  const identity = $derived(me.data?.name ? me.data : undefined);
  const items = $derived(
    identity && [
      ...rolesOf(identity).map((text) => ({ text, disabled: true })),
      {
        text: identity.person ? 'Sign out' : 'Sign out',
        icon: LogOut,
        run: () => signOut().catch((fault) => toasts.fail(fault)),
      },
    ],
  );

  $effect(() => {
    client.token;
    return me.start();
  });
  // Nobody should have to look for their namespace first.
  $effect(() => {
    const own = identity?.roles.flatMap((r) => r.namespaces) ?? [];
    if (own.length && route.namespace === 'default' && !own.includes('*') && !own.includes('default'))
      route.go(route.section, route.id, { ns: own[0] }, true);
  });
</script>

{#if identity}
  <Menu label="You are {identity.name}" {items} align="start">
    {#snippet trigger()}<User size={18} /><span class="cut">{identity.name}</span>{/snippet}
  </Menu>
{/if}
