<script>
  import Plus from '@lucide/svelte/icons/plus';
  import Empty from '../base/Empty.svelte';
  import Section from '../base/Section.svelte';
  import Skeleton from '../base/Skeleton.svelte';

  // A list of settings: a table, or an explanation with a button that makes the
  // first one. heads are the columns before the menu, row is a snippet.
  let { list, title, add, onadd, icon, about, heads, row } = $props();
</script>

<Section {title} count={list.data?.length}>
  {#snippet actions()}{#if list.data?.length}<button class="small" onclick={onadd}>
        <Plus size={14} />{add}
      </button>{/if}{/snippet}
  {#if list.fault}<p class="fault" role="alert">{list.fault}</p>{/if}
  {#if list.data?.length}
    <table class="cards">
      <thead>
        <tr>
          {#each heads as h (h)}<th>{h}</th>{/each}<th class="menu-cell"><span class="unseen">Actions</span></th>
        </tr>
      </thead>
      <tbody>
        {#each list.data as item (item.name ?? item.key ?? item.match)}{@render row(item)}{/each}
      </tbody>
    </table>
  {:else if list.data}
    <Empty {icon} title="No {title.toLowerCase()} yet" text={about}>
      <button class="main" onclick={onadd}><Plus />{add}</button>
    </Empty>
  {:else if !list.fault}
    <Skeleton rows={5} />
  {/if}
</Section>
