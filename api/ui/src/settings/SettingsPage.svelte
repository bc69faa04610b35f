<script>
  import Page from '../base/Page.svelte';
  import { route } from '../base/route.svelte.js';
  import Tabs from '../base/Tabs.svelte';
  import Audit from './Audit.svelte';
  import Connections from './Connections.svelte';
  import Routes from './Routes.svelte';
  import Secrets from './Secrets.svelte';
  import Tokens from './Tokens.svelte';
  import Variables from './Variables.svelte';
  import Webhooks from './Webhooks.svelte';

  const PARTS = {
    connections: { text: 'Connections', part: Connections },
    variables: { text: 'Variables', part: Variables },
    secrets: { text: 'Secrets', part: Secrets },
    webhooks: { text: 'Webhooks', part: Webhooks },
    routes: { text: 'Routes', part: Routes },
    tokens: { text: 'Tokens', part: Tokens },
    audit: { text: 'Audit log', part: Audit },
  };
  const current = $derived(route.id in PARTS ? route.id : 'connections');
  const Part = $derived(PARTS[current].part);
  const all = $derived(
    Object.entries(PARTS).map(([name, p]) => ({
      name,
      text: p.text,
      href: route.href('settings', name, { name: '', q: '' }),
    })),
  );
</script>

<Page title="Settings">
  {#snippet tabs()}<Tabs label="Settings" tabs={all} {current} />{/snippet}
  <Part />
</Page>
