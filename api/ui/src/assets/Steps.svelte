<script>
  import { route } from '../base/route.svelte.js';

  // Links to the workflows of steps, which are named WORKFLOW.STEP. Both parts can contain dots,
  // so a link searches the workflows.
  let { names = [] } = $props();
</script>

{#each names as name, i (name)}{i ? ', ' : ''}<a href={route.href('workflows', '', { name: name.split('.')[0] })}>
    {name}
  </a>{:else}–{/each}
