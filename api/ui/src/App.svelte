<script>
  import { untrack } from 'svelte';
  import { client } from './base/client.svelte.js';
  import Confirm from './base/Confirm.svelte';
  import { returnToPlace } from './base/me.svelte.js';
  import { overview } from './base/overview.svelte.js';
  import { route } from './base/route.svelte.js';
  import { changes } from './base/stream.svelte.js';
  import Skeleton from './base/Skeleton.svelte';
  import Toasts from './base/Toasts.svelte';
  import Token from './base/Token.svelte';
  import Frame from './frame/Frame.svelte';
  import { place, PLACES } from './places.js';

  returnToPlace();

  // Time in milliseconds after which the scripts of all other places are loaded,
  // so that they open at once.
  const REST = 1500;

  let pages = $state.raw({}); // components by the name of their place
  const here = $derived(place(route.section));
  const Page = $derived(pages[here.name]);
  let fault = $state(''); // why the script of the current place is missing
  const load = (p) => p.load().then((module) => (pages = { ...pages, [p.name]: module.default }));

  $effect(() => {
    fault = '';
    if (!Page) untrack(() => load(here).catch((f) => (fault = f.message)));
  });
  $effect(() => {
    const timer = setTimeout(async () => {
      for (const p of PLACES) await load(p).catch(() => {}); // it is loaded again when it opens
    }, REST);
    return () => clearTimeout(timer);
  });

  // A new namespace or token needs a new stream.
  $effect(() => {
    (route.namespace, client.token);
    untrack(() => changes.start());
  });
  $effect(() => overview.start());
</script>

{#if client.refused}
  <main><Token /></main>
{:else}
  <Frame>
    {#if Page}
      <Page />
    {:else if fault}
      <div class="wait">
        <p class="fault" role="alert">
          This page could not be loaded. The node may have been upgraded. ({fault})
        </p>
        <button onclick={() => location.reload()}>Reload</button>
      </div>
    {:else}
      <div class="wait"><Skeleton rows={8} /></div>
    {/if}
  </Frame>
{/if}
<Confirm />
<Toasts />

<style>
  .wait {
    padding: var(--gap-6);
  }
</style>
