<script>
  import { client } from '../base/client.svelte.js';
  import { count } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { buckets } from '../base/stats.js';
  import { times } from '../base/times.svelte.js';
  import { weekOf } from './lanes.js';

  // The finished tasks of each hour in the last week. Hours with failures are red.
  const stats = new Live((signal) => client.get('stats', { since: '168h', step: '1h' }, signal), { every: 60_000 });
  $effect(() => stats.start());

  const week = $derived(
    stats.data && weekOf(buckets(stats.data), times.day, (t) => Number(times.clock(t).slice(0, 2))),
  );
  const most = $derived(Math.max(1, ...(week ?? []).flatMap((d) => d.hours.map((h) => h?.done ?? 0))));
  const part = (n, of) => `${Math.round(18 + 82 * Math.sqrt(n / of))}%`;
  const range = (from, to) => ({ range: '', since: new Date(from).toISOString(), until: new Date(to).toISOString() });
  const failures = (d) => d.hours.reduce((n, h) => n + (h?.failure ?? 0), 0);
  const dayRange = (d) => range(d.hours.find(Boolean).at, d.hours.findLast(Boolean).until);

  // The hours are too small for links of their own. Each day has one.
  function open(event) {
    const at = Number(event.target.closest('[data-at]')?.dataset.at);
    if (at)
      route.go('tasks', '', {
        state: event.target.classList.contains('t-failure') ? 'failure' : '',
        ...range(at, Number(event.target.dataset.until)),
      });
  }
</script>

{#if week}
  <div class="week">
    <div class="day hours soft" aria-hidden="true">
      <span></span>{#each { length: 24 }, h (h)}<span>{h % 3 ? '' : String(h).padStart(2, '0')}</span>{/each}<span
      ></span>
    </div>
    {#each week as d (d.day)}
      <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_static_element_interactions -->
      <div class="day" onclick={open}>
        <a class="quiet" href={route.href('tasks', '', dayRange(d))}>{d.day.split(' ').slice(0, 2).join(' ')}</a>
        {#each d.hours as h, i (i)}
          {#if h?.done}
            <i
              class="t-{h.failure ? 'failure' : 'success'}"
              data-at={h.at}
              data-until={h.until}
              title="{times.date(h.at)}: {count(h.done - h.failure)} succeeded{h.failure
                ? `, ${count(h.failure)} failed`
                : ''}"
              style:--part={part(h.failure || h.done, h.failure ? h.done : most)}
            ></i>
          {:else}
            <i></i>
          {/if}
        {/each}
        <span class="failures">
          {#if failures(d)}<a href={route.href('tasks', '', { state: 'failure', ...dayRange(d) })}>
              {count(failures(d))} failed
            </a>{:else}<span class="soft">–</span>{/if}
        </span>
      </div>
    {/each}
  </div>
{:else if stats.fault}
  <p class="fault" role="alert">{stats.fault}</p>
{:else}
  <Skeleton rows={7} />
{/if}

<style>
  .week {
    display: grid;
    gap: 3px;
    padding-top: var(--gap-2);
  }
  .day {
    display: grid;
    grid-template-columns: 56px repeat(24, minmax(0, 1fr)) 84px;
    gap: 3px;
    align-items: center;
    min-height: 24px;
    font-variant-numeric: tabular-nums;
  }
  .hours {
    min-height: 20px;
    font-size: var(--small);
  }
  i {
    height: 22px;
    border-radius: 3px;
    background: var(--line-soft);
  }
  [data-at] {
    background: color-mix(in srgb, var(--tone-fill) var(--part), var(--surface));
    cursor: pointer;
  }
  [data-at]:hover {
    box-shadow: 0 0 0 1.5px var(--ink);
  }
  .failures {
    text-align: right;
  }
  .failures a {
    color: var(--failure);
  }
  @media (max-width: 720px) {
    .day {
      grid-template-columns: 52px repeat(24, minmax(0, 1fr));
      gap: 1px;
    }
    .failures,
    .hours :last-child {
      display: none;
    }
  }
</style>
