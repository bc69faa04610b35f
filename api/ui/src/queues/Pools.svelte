<script>
  import { count } from '../base/format.js';
  import Meter from '../base/Meter.svelte';
  import Section from '../base/Section.svelte';

  // Pools limit how many tasks that name them run concurrently.
  /** @type {{capacity: import('./capacity.svelte.js').Capacity}} */
  let { capacity } = $props();
  const pools = $derived(capacity.pools.data ?? []);
</script>

{#if pools.length}
  <Section title="Pools" count={pools.length}>
    <table class="cards">
      <thead><tr><th>Pool</th><th>Slots</th><th class="n">Waiting</th></tr></thead>
      <tbody>
        {#each pools as p (p.name)}
          <tr>
            <td><span>{p.name}</span></td>
            <td data-label="Slots">
              <Meter
                value={p.used}
                max={p.slots}
                warn={1}
                label="Used slots of {p.name}"
                text="{count(p.used)} of {count(p.slots)}"
              />
            </td>
            <td class="n" data-label="Waiting">{count(p.waiting)}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  </Section>
{/if}

<style>
  span {
    font-weight: 500;
  }
</style>
