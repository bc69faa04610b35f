<script>
  import { client } from '../base/client.svelte.js';
  import { span } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Section from '../base/Section.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import Time from '../base/Time.svelte';

  // The last attempts of a webhook to deliver events.
  let { name } = $props();

  const SHOWN = 20;
  const live = new Live((signal) => client.get(`webhooks/${encodeURIComponent(name)}/deliveries`, {}, signal), {
    every: 2000,
  });
  $effect(() => live.start());
  export const touch = () => live.refresh();

  const STATES = {
    delivered: ['success', 'Delivered'],
    failed: ['retry', 'Failed, will retry'],
    given_up: ['failure', 'Given up'],
  };
</script>

<Section title="Recent deliveries of {name}">
  {#if live.data?.items.length}
    <table class="cards">
      <thead>
        <tr>
          <th>Event</th><th>Outcome</th><th>Response</th><th class="n">Attempt</th><th class="n">Duration</th><th>
            Time
          </th>
        </tr>
      </thead>
      <tbody>
        {#each live.data.items.slice(0, SHOWN) as d (`${d.event} ${d.attempt}`)}
          <tr>
            <td>{d.type}</td>
            <td class="t-{STATES[d.state][0]}" data-label="Outcome">
              <span class="outcome">{STATES[d.state][1]}</span>
            </td>
            <td class="soft" data-label="Response">{d.status ?? ''} {d.error ?? ''}</td>
            <td class="n" data-label="Attempt">{d.attempt}</td>
            <td class="n" data-label="Duration">{span(d.took_ms)}</td>
            <td class="soft" data-label="Time"><Time at={d.at} /></td>
          </tr>
        {/each}
      </tbody>
    </table>
  {:else if live.data}
    <p class="soft none">No deliveries yet. Click Test to send an event.</p>
  {:else if live.fault}
    <p class="fault" role="alert">{live.fault}</p>
  {:else}
    <Skeleton rows={3} />
  {/if}
</Section>

<style>
  .outcome {
    color: var(--tone);
  }
  .none {
    padding: var(--gap-3) 0;
  }
</style>
