<script>
  import Server from '@lucide/svelte/icons/server';
  import Empty from '../base/Empty.svelte';
  import { bytes, count } from '../base/format.js';
  import Menu from '../base/Menu.svelte';
  import Meter from '../base/Meter.svelte';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import State from '../base/State.svelte';
  import Time from '../base/Time.svelte';
  import { workerActions } from './actions.js';

  // The workers, and those that were lost in the last day.
  /** @type {{capacity: import('./capacity.svelte.js').Capacity}} */
  let { capacity } = $props();

  const workers = $derived(capacity.workers.data);
  // Windrow adds labels of its own.
  const own = (w) => (w.labels ?? []).filter((l) => !l.startsWith('windrow/'));
</script>

<Section title="Workers" count={workers?.length}>
  {#if workers?.length}
    <table class="cards">
      <thead>
        <tr>
          <th>Worker</th><th>State</th><th>Slots</th><th>Machine CPU</th><th>Machine memory</th><th class="spare">
            Queues
          </th><th class="menu-cell"><span class="unseen">Actions</span></th>
        </tr>
      </thead>
      <tbody>
        {#each workers as w (w.session ?? w.id)}
          {@const lost = w.state === 'lost'}
          <tr class:lost>
            <td>
              <a class="quiet name" href={route.href('tasks', '', { worker: w.id })}>
                {w.id}
              </a>{#each own(w) as l (l)}<span class="tag">{l}</span>{/each}{#if w.missing_layers?.length}<span
                  class="tag"
                  title="Without {w.missing_layers.join(', ')}"
                >
                  weak sandbox
                </span>{/if}
            </td>
            <td data-label="State">
              <State state={w.state} />{#if lost}{' '}<span class="soft"><Time at={w.lost_at} /></span>{/if}
            </td>
            <td data-label="Slots">
              {#if !lost}<Meter
                  value={Math.min(w.outstanding, w.concurrency)}
                  max={w.concurrency}
                  warn={2}
                  label="Busy slots of {w.id}"
                  text="{count(Math.min(w.outstanding, w.concurrency))} of {count(w.concurrency)}"
                />{/if}
            </td>
            <td data-label="CPU">
              {#if w.cpu_percent !== undefined}<Meter
                  value={w.cpu_percent}
                  max={100}
                  tone="running"
                  label="CPU of {w.id}"
                  text="{Math.round(w.cpu_percent)} %"
                />{:else}–{/if}
            </td>
            <td data-label="Memory">{w.memory_bytes ? bytes(w.memory_bytes) : '–'}</td>
            <td data-label="Queues" class="soft spare">{w.queues?.length ? w.queues.join(', ') : 'all queues'}</td>
            <td class="menu-cell">
              <Menu label="Actions for {w.id}" items={workerActions(w, () => capacity.workers.touch())} />
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
  {:else if workers}
    <Empty
      icon={Server}
      title="No workers"
      text="Tasks wait until a worker connects. Start one with windrowd --role worker."
    />
  {:else if !capacity.workers.fault}
    <Skeleton rows={3} />
  {/if}
</Section>

<style>
  .name {
    font-weight: 500;
  }
  .tag {
    margin-left: var(--gap-2);
  }
  .lost .name {
    color: var(--soft);
  }
</style>
