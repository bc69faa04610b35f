<script>
  import Hand from '@lucide/svelte/icons/hand';
  import Approvals from '../base/Approvals.svelte';
  import { lengthOf, overview } from '../base/overview.svelte.js';
  import Popover from '../base/Popover.svelte';

  // The approvals that wait for a person, in every view.
  const approvals = $derived(overview.data?.approvals ?? []);
  let open = $state(false);
</script>

<Popover bind:open label="Needs you: {lengthOf(approvals)}">
  {#snippet trigger()}
    <Hand /><span class="wide">Needs you</span>
    {#if approvals.length}<b>{lengthOf(approvals)}</b>{/if}
  {/snippet}
  <div>
    {#if approvals.length}
      <Approvals {approvals} />
    {:else}
      <p class="soft">No approvals are waiting.</p>
    {/if}
  </div>
</Popover>

<style>
  b {
    min-width: 18px;
    padding: 0 5px;
    border-radius: 9px;
    font-size: var(--small);
    line-height: 18px;
    font-weight: 600;
    text-align: center;
    color: var(--surface);
    background: var(--asks);
  }
  div {
    width: min(400px, 100vw - 32px);
    padding: var(--gap-3);
  }
  @media (max-width: 900px) {
    .wide {
      display: none;
    }
  }
</style>
