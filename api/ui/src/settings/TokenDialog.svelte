<script>
  import { client } from '../base/client.svelte.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import { namesOf } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import { newToken, ROLES } from './token.js';

  // Creates an access token. ondone receives its text.
  let { ondone } = $props();

  const EXPIRES = { '30d': '30 days', '90d': '90 days', '365d': '1 year', '': 'Never' };

  let open = $state(false);
  let admin = $state(false);
  let name = $state('');
  let role = $state('developer');
  let names = $state('');
  let expires = $state('90d');
  let known = $state.raw([]);
  let fault = $state('');
  let busy = $state(false);

  /** ask shows the form. Only an administrator can choose roles for the whole cluster. */
  export function ask(all) {
    [open, admin, name, role, names, expires, fault] = [true, all, '', 'developer', route.namespace, '90d', ''];
    client.get('namespaces').then(
      (list) => (known = list.items.map((n) => n.name)),
      () => (known = []),
    );
  }

  const roles = $derived(Object.entries(ROLES).filter(([, r]) => admin || !r.whole));
  const namespaces = $derived(ROLES[role].whole ? undefined : namesOf(names));
  const command = $derived(
    [
      'windrow auth token create',
      name || 'NAME',
      `--role ${role}`,
      namespaces && `--namespaces ${namespaces.includes('*') ? "'*'" : namespaces.join(',')}`,
      expires && `--expires ${expires}`,
    ]
      .filter(Boolean)
      .join(' '),
  );

  async function save(event) {
    event.preventDefault();
    busy = true;
    fault = '';
    try {
      const token = newToken();
      await client.post('tokens', { token, name, role, namespaces, expires: expires || undefined });
      open = false;
      ondone(token);
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }
</script>

<Dialog {open} title="New token" onclose={() => (open = false)}>
  <form class="dialog-form" onsubmit={save}>
    <label class="captioned">
      Name<input
        bind:value={name}
        required
        pattern="[A-Za-z0-9_.:@+\-]+"
        placeholder="ci or ann-laptop"
        spellcheck="false"
        autocapitalize="off"
        autocomplete="off"
      />
    </label>
    <div>
      <label class="captioned">
        Role<select bind:value={role}>
          {#each roles as [value, r] (value)}<option {value}>{r.title}</option>{/each}
        </select>
      </label>
      <p class="soft small">{ROLES[role].title}: {ROLES[role].about}.</p>
    </div>
    {#if namespaces}
      <div>
        <label class="captioned">
          Namespaces<input bind:value={names} required spellcheck="false" autocapitalize="off" autocomplete="off" />
        </label>
        <p class="soft small">
          Separated by commas, or * for all.{#if known.length > 1}{' '}Available: {known.join(', ')}.{/if}
        </p>
      </div>
    {/if}
    <label class="captioned">
      Expires after<select bind:value={expires}>
        {#each Object.entries(EXPIRES) as [value, text] (value)}<option {value}>{text}</option>{/each}
      </select>
    </label>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
    <Command text={command} />
    <div class="buttons">
      <button type="button" onclick={() => (open = false)}>Cancel</button>
      <button class="main" disabled={busy}>Create</button>
    </div>
  </form>
</Dialog>

<style>
  p.small {
    margin-top: 4px;
  }
</style>
