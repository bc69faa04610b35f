<script>
  import Lost from '@lucide/svelte/icons/wifi-off';
  import { client } from '../base/client.svelte.js';
  import { span } from '../base/format.js';
  import { times } from '../base/times.svelte.js';

  // Says how old the data are while the node does not respond.
  let now = $state(Date.now());
  $effect(() => {
    const timer = setInterval(() => (now = Date.now()), 1000);
    return () => clearInterval(timer);
  });
  const age = $derived(span(Math.max(1000, Math.round((now - client.lost) / 1000) * 1000)).replace('.0', ''));
</script>

<div role="alert">
  <Lost />
  <span>The node is not responding. Showing data from {times.clock(client.lost)}. Retrying …</span>
  <b aria-hidden="true">{age} old</b>
</div>

<style>
  div {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
    padding: var(--gap-2) var(--gap-4);
    color: var(--failure);
    background: var(--failure-soft);
    border-bottom: 1px solid var(--line);
  }
  span {
    flex: 1;
  }
  b {
    font-weight: 500;
    font-variant-numeric: tabular-nums;
  }
</style>
