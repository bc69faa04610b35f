<script>
  import { count } from './format.js';

  // The end of a list that continues.
  let { list } = $props();
</script>

{#if list.more}
  <button onclick={() => list.extend()}>Show more</button>
{:else if list.rest}
  <p class="soft">Showing the first {count(list.items.length)}.</p>
{/if}

<style>
  button,
  p {
    margin-top: 12px;
  }
</style>
