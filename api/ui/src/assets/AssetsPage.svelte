<script>
  import Database from '@lucide/svelte/icons/database';
  import { client } from '../base/client.svelte.js';
  import Empty from '../base/Empty.svelte';
  import { count } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Page from '../base/Page.svelte';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import Time from '../base/Time.svelte';
  import AssetPanel from './AssetPanel.svelte';
  import Steps from './Steps.svelte';

  // The data that workflows produce and wait for.
  const MOST = 1000;
  const assets = new Live((signal) => client.get('assets', { limit: MOST }, signal), { wakes: (s) => s.runs?.length });
  $effect(() => assets.start());
</script>

<div class="split">
  <div class="view">
    <Page title="Assets" up={{ text: 'Workflows', href: route.href('workflows') }}>
      {#if assets.fault}<p class="fault" role="alert">{assets.fault}</p>{/if}
      {#if assets.data?.items.length}
        <table class="cards">
          <thead>
            <tr><th>Asset</th><th>Updated</th><th class="n">Events</th><th>Produced by</th><th>Starts</th></tr>
          </thead>
          <tbody>
            {#each assets.data.items as a (a.name)}
              <tr aria-current={a.name === route.id ? 'true' : undefined}>
                <td><a class="quiet name" href={route.href('assets', a.name)}>{a.name}</a></td>
                <td class="soft" data-label="Updated">
                  {#if a.last_at}<Time at={a.last_at} />{:else}Never{/if}
                </td>
                <td class="n" data-label="Events">{count(a.events)}</td>
                <td data-label="Produced by"><Steps names={a.made_by} /></td>
                <td data-label="Starts">
                  {#each a.schedules ?? [] as s, i (s)}{i ? ', ' : ''}<a href={route.href('schedules', s)}>
                      {s}
                    </a>{:else}–{/each}
                </td>
              </tr>
            {/each}
          </tbody>
        </table>
        {#if assets.data.next_cursor}<p class="soft">
            Showing the first {count(MOST)}. To list all, use <code>windrow asset list</code>.
          </p>{/if}
      {:else if assets.data}
        <Empty
          icon={Database}
          title="No assets yet"
          text="An asset is data that one workflow produces and others wait for. Declare it in a step's outlets."
        />
      {:else if !assets.fault}
        <Skeleton rows={8} />
      {/if}
    </Page>
  </div>
  {#if route.id}{#key route.id + route.namespace}<AssetPanel name={route.id} />{/key}{/if}
</div>

<style>
  .view {
    overflow: auto;
  }
  .name {
    font-weight: 500;
    overflow-wrap: anywhere;
  }
</style>
