<script>
  import Add from '@lucide/svelte/icons/list-filter';

  import Retry from '@lucide/svelte/icons/rotate-cw';
  import Close from '@lucide/svelte/icons/x';
  import Popover from '../base/Popover.svelte';
  import SearchField from '../base/SearchField.svelte';
  import { retryTasks } from './actions.js';
  import { FILTERS, filter } from './filter.svelte.js';

  // Search and filters of the list. Each filter is a chip that can be removed.
  let { grouped } = $props();

  // Delay in milliseconds after a key, before the list is read.
  const PAUSE = 200;
  let timer;
  let open = $state(false);

  function typed(text) {
    const q = text.trim();
    clearTimeout(timer);
    timer = setTimeout(() => filter.set({ q }), PAUSE);
  }

  function add(event) {
    event.preventDefault();
    const form = new FormData(event.target);
    open = false;
    filter.set(Object.fromEntries(Object.keys(FILTERS).map((n) => [n, String(form.get(n)).trim()])));
  }

  const chips = $derived(
    [...Object.entries(FILTERS), ['cause', 'Cause'], ['open', 'Open']].filter(([n]) => filter.own[n]),
  );
  const HINTS = {
    queue: 'mail',
    task: 'crm or crm.sync_contact',
    worker: 'n1',
    label: 'team=sales',
    error: 'timed out',
    min_duration: '10s',
  };
</script>

<div class="row">
  <form role="search" aria-label="Filter tasks" onsubmit={(e) => e.preventDefault()}>
    <SearchField label="Search tasks" placeholder="Argument, name, ID or error" value={filter.own.q} onsearch={typed} />
    {#each chips as [name, text] (name)}
      <span class="chip">
        {text}: <b class="cut">{filter.own[name]}</b><button
          type="button"
          class="plain"
          aria-label="Remove filter {text}"
          onclick={() => filter.set({ [name]: '' })}
        >
          <Close size={14} />
        </button>
      </span>
    {/each}
    {#if filter.anyAge}<span class="soft small">All time</span>{/if}
  </form>
  <div class="end">
    {#if filter.retryable && !grouped}<button onclick={() => retryTasks(filter.retryable)}>
        <Retry />Retry all
      </button>{/if}
    <Popover bind:open label="Filter">
      {#snippet trigger()}<Add />Filter{/snippet}
      <form class="fields" onsubmit={add}>
        {#each Object.entries(FILTERS) as [name, text] (name)}
          <label>
            {text}<input
              {name}
              value={filter.own[name] ?? ''}
              placeholder={HINTS[name]}
              spellcheck="false"
              autocapitalize="off"
              autocomplete="off"
            />
          </label>
        {/each}
        <button class="main">Apply</button>
      </form>
    </Popover>
    <label class="group">
      <input
        type="checkbox"
        checked={grouped}
        onchange={(e) => filter.set({ group: e.currentTarget.checked ? 'cause' : '' })}
      />Group failures by cause
    </label>
  </div>
</div>

<style>
  .row {
    display: flex;
    flex-wrap: wrap;
    justify-content: space-between;
    gap: var(--gap-2);
  }
  form[role] {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--gap-2);
    flex: 1;
    min-width: 0;
  }

  .chip {
    display: inline-flex;
    align-items: center;
    gap: 4px;
    max-width: 260px;
    height: 28px;
    padding-left: 10px;
    border-radius: var(--round);
    font-size: var(--small);
    color: var(--soft);
    background: var(--selected);
  }
  .chip b {
    font-weight: 500;
    color: var(--ink);
  }
  .chip button {
    min-height: 28px;
    width: 26px;
    padding: 0;
  }
  @container place (max-width: 640px) {
    form[role] {
      flex: 1 1 100%;
    }
    .end {
      flex: 1;
      justify-content: space-between;
    }
  }
  .end {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
  }
  .group {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
    min-height: var(--control);
    color: var(--soft);
  }
  .fields {
    display: grid;
    gap: var(--gap-3);
    width: 260px;
    padding: var(--gap-3);
  }
  .fields label {
    display: grid;
    gap: 4px;
    font-size: var(--small);
    color: var(--soft);
  }
  .fields input {
    font-size: var(--text);
    color: var(--ink);
  }
</style>
