<script>
  import Play from '@lucide/svelte/icons/play';
  import Empty from '../base/Empty.svelte';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import Grid from './Grid.svelte';
  import Month from './Month.svelte';

  // The runs of a workflow by logical date, as a grid with its nodes or as a
  // calendar.
  let { plan, runs, onstart } = $props();

  const LOOKS = { grid: 'Steps', month: 'Calendar' };
  const look = $derived(route.query.as in LOOKS ? route.query.as : 'grid');
  let search = $state('');
</script>

{#if runs.dates.length}
  <div class="tools">
    {#if plan.nodes.size > 12 && look === 'grid'}<input
        type="search"
        aria-label="Find steps"
        placeholder="Find steps"
        bind:value={search}
        spellcheck="false"
        autocomplete="off"
      />{/if}
    <span class="switch" role="group" aria-label="Show runs as">
      {#each Object.entries(LOOKS) as [name, text] (name)}
        <a
          class="button small"
          href={route.href('workflows', runs.workflow, { as: name === 'grid' ? '' : name })}
          aria-current={name === look ? 'true' : undefined}
        >
          {text}
        </a>
      {/each}
    </span>
    <span class="end">
      <a href={route.href('runs', '', { workflow: runs.workflow })}>View as a list</a>
      {#if runs.more}<button class="small" disabled={runs.loading} onclick={() => runs.extend()}>
          Older runs
        </button>{/if}
    </span>
  </div>
  {#if look === 'grid'}<Grid {plan} {runs} {search} />{:else}<Month {runs} />{/if}
{:else if !runs.loading}
  <Empty icon={Play} title="No runs yet" text="Start a run now, or add a schedule.">
    <button class="main" onclick={onstart}>Run now</button>
    <a class="button" href={route.href('workflows', runs.workflow, { view: 'schedule' })}>Add a schedule</a>
  </Empty>
{:else}
  <Skeleton rows={8} />
{/if}

<style>
  .tools,
  .end {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--gap-2) var(--gap-3);
  }
  .end {
    margin-left: auto;
  }
  .switch {
    display: flex;
    gap: 2px;
    padding: 2px;
    border-radius: 8px;
    background: var(--sunken);
    border: 1px solid var(--line);
  }
  .switch a {
    border-color: transparent;
    background: none;
    box-shadow: none;
    color: var(--soft);
  }
  .switch a[aria-current] {
    color: var(--ink);
    background: var(--raised);
    box-shadow: var(--shadow);
  }
</style>
