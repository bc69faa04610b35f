<script>
  import Search from '@lucide/svelte/icons/search';
  import Health from './Health.svelte';
  import NeedsYou from './NeedsYou.svelte';
  import Range from './Range.svelte';

  let { onsearch } = $props();
  const mac = navigator.platform.startsWith('Mac');
</script>

<header>
  <button class="search" aria-keyshortcuts="/ Control+K" onclick={onsearch}>
    <Search /><span class="cut">Search by name, argument or error</span><i data-keys={mac ? '⌘K' : 'Ctrl K'}></i>
  </button>
  <div class="end">
    <Health />
    <NeedsYou />
    <Range />
  </div>
</header>

<style>
  header {
    display: flex;
    align-items: center;
    gap: var(--gap-3);
    min-height: 52px;
    padding: 0 var(--gap-4);
    border-bottom: 1px solid var(--line);
  }
  .search {
    flex: 0 1 360px;
    justify-content: start;
    min-width: 44px;
    padding: 0 6px 0 10px;
    font-weight: 400;
    color: var(--soft);
    background: var(--sunken);
    border-color: var(--line);
    box-shadow: none;
  }
  .search:hover {
    border-color: var(--line-strong);
  }
  .search span {
    flex: 1;
    text-align: left;
  }
  i::after {
    content: attr(data-keys);
    display: block;
    padding: 0 5px;
    font-style: normal;
    font-size: var(--small);
    line-height: 18px;
    border: 1px solid var(--line);
    border-radius: 4px;
    background: var(--surface);
  }
  .end {
    display: flex;
    align-items: center;
    gap: 2px;
    margin-left: auto;
  }
  @media (max-width: 720px) {
    header {
      padding: 0 var(--gap-2) 0 var(--gap-3);
    }
    .search {
      flex: none;
      width: 44px;
      padding: 0;
      justify-content: center;
      border-color: transparent;
      background: none;
    }
    .search span {
      position: absolute;
      width: 1px;
      clip-path: inset(50%);
    }
    i {
      display: none;
    }
  }
</style>
