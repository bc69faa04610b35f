<script>
  import { bytes, count } from '../base/format.js';
  import Meter from '../base/Meter.svelte';
  import Section from '../base/Section.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import State from '../base/State.svelte';

  // The servers of the cluster: who leads, who lags, and their disks.
  /** @type {{capacity: import('./capacity.svelte.js').Capacity}} */
  let { capacity } = $props();

  const cluster = $derived(capacity.cluster.data);
  const servers = $derived(cluster?.nodes.filter((n) => n.role !== 'worker'));
  const first = $derived(Math.max(0, ...(servers ?? []).map((n) => n.index ?? 0)));

  function lag(n) {
    const entries = first - (n.index ?? first);
    if (n.state === 'unreachable') return '–';
    return entries > 100 ? `${count(entries)} entries behind` : 'Up to date';
  }
</script>

<Section title="Servers" count={servers?.length}>
  {#if servers}
    <table class="cards">
      <thead>
        <tr>
          <th>Server</th><th>State</th><th>Replication</th><th>Disk</th><th class="spare">Machine CPU</th><th
            class="spare"
          >
            Machine memory
          </th><th class="spare">Version</th>
        </tr>
      </thead>
      <tbody>
        {#each servers as n (n.id)}
          {@const used = (n.disk_total_bytes ?? 0) - (n.disk_free_bytes ?? 0)}
          <tr>
            <td>
              <span class="name">{n.id}</span> <span class="soft small">{n.http_addr}</span>{#if n.problem}<p
                  class="fault"
                >
                  {n.problem}
                </p>{/if}
            </td>
            <td data-label="State"><State state={n.state} /></td>
            <td data-label="Replication" class="soft">{lag(n)}</td>
            <td data-label="Disk">
              {#if n.disk_total_bytes}<Meter
                  value={used}
                  max={n.disk_total_bytes}
                  tone="waiting"
                  warn={0.85}
                  label="Disk of {n.id}"
                  text="{bytes(n.disk_free_bytes)} free"
                />{:else}–{/if}
            </td>
            <td class="spare" data-label="CPU">
              {n.cpu_percent === undefined ? '–' : `${Math.round(n.cpu_percent)} %`}
            </td>
            <td class="spare" data-label="Memory">{n.memory_bytes ? bytes(n.memory_bytes) : '–'}</td>
            <td data-label="Version" class="soft spare">{n.version ?? '–'}</td>
          </tr>
        {/each}
      </tbody>
    </table>
    {#each cluster.isolated_entries ?? [] as e (e.index)}
      <p class="fault" role="alert">
        The state machine skipped a part of log entry {e.index}. Please report it with the file {e.file ||
          'on the server that has it'}.
      </p>
    {/each}
  {:else if !capacity.cluster.fault}
    <Skeleton rows={3} />
  {/if}
</Section>

<style>
  .name {
    font-weight: 500;
  }
  p {
    margin-top: var(--gap-2);
    white-space: normal;
  }
</style>
