<script>
  import { client } from '../base/client.svelte.js';
  import { Live } from '../base/live.svelte.js';
  import Panel from '../base/Panel.svelte';
  import { route } from '../base/route.svelte.js';
  import Time from '../base/Time.svelte';
  import Steps from './Steps.svelte';

  // One asset with its newest events.
  let { name } = $props();

  const live = new Live((signal) => client.exact(`assets/${encodeURIComponent(name)}`, {}, signal), {
    wakes: (s) => s.runs?.length,
  });
  $effect(() => live.start());
  const asset = $derived(live.data);
</script>

<Panel label="Asset" title={name} subtitle={asset?.description} onclose={() => route.go('assets')}>
  {#if live.fault}<p class="fault" role="alert">{live.fault}</p>{/if}
  {#if asset}
    <dl class="facts">
      <dt>Produced by</dt>
      <dd><Steps names={asset.made_by} /></dd>
      <dt>Read by</dt>
      <dd><Steps names={asset.read_by} /></dd>
    </dl>
    <section aria-label="Events">
      <h3>Latest events</h3>
      <dl class="facts">
        {#each asset.newest ?? [] as e (e.number)}
          <dt>
            {#if e.task_id}<a href={route.href('tasks', e.task_id)}><Time at={e.at} /></a>{:else}<Time at={e.at} />{/if}
          </dt>
          <dd class="mono" style:overflow-wrap="anywhere">{e.extra === undefined ? '' : JSON.stringify(e.extra)}</dd>
        {/each}
      </dl>
      {#if !asset.newest?.length}<p class="soft">This asset has no events yet.</p>{/if}
    </section>
  {/if}
</Panel>

<style>
  h3 {
    margin-bottom: var(--gap-2);
    font-weight: 600;
    color: var(--ink);
  }
</style>
