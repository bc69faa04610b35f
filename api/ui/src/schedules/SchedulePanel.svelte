<script>
  /** @import { Schedule } from '../base/api.js' */
  import Play from '@lucide/svelte/icons/play';
  import { client } from '../base/client.svelte.js';
  import { count, span } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Menu from '../base/Menu.svelte';
  import Panel from '../base/Panel.svelte';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import State from '../base/State.svelte';
  import Time from '../base/Time.svelte';
  import { times } from '../base/times.svelte.js';
  import Value from '../base/Value.svelte';
  import { took } from '../workflows/dates.js';
  import { scheduleActions, trigger } from './actions.js';

  // One schedule: its next times, its last runs, and what it starts.
  /** @type {{schedule: Schedule, text: string, ondone: Function, onedit: Function, onclose: Function}} */
  let { schedule, text, ondone, onedit, onclose } = $props();

  const LAST = 500; // runs in which those of the schedule are searched
  const SHOWN = 10;

  const runs = new Live(
    (signal) => client.get('runs', { since: '168h', workflow: schedule.definition.workflow, limit: LAST }, signal),
    { wakes: (s) => s.runs?.length },
  );
  $effect(() => runs.start());
  const own = $derived((runs.data?.items ?? []).filter((r) => r.schedule === schedule.name).slice(0, SHOWN));
  const none = $derived(
    runs.data?.next_cursor ? 'No recent runs found. Older runs were not searched.' : 'No runs in the last 7 days.',
  );
  const d = $derived(schedule.definition);
</script>

<Panel label="Schedule" title={schedule.name} subtitle={text} state={schedule.paused ? 'paused' : undefined} {onclose}>
  {#snippet actions()}
    <button class="small" onclick={() => trigger(schedule, ondone)}><Play size={14} />Run now</button>
    <Menu label="Actions for the schedule" items={scheduleActions(schedule, ondone, onedit)} />
  {/snippet}
  {#if schedule.last_error}<p class="fault" role="alert">The last run could not start: {schedule.last_error}</p>{/if}
  <dl class="facts">
    <dt>Starts</dt>
    <dd>
      {#if d.workflow}<a href={route.href('workflows', d.workflow)}>{d.workflow}</a>{:else if d.task}<a
          href={route.href('tasks', '', { task: d.task })}
        >
          {d.task}
        </a>{:else}a canvas{/if}
    </dd>
    <dt>Runs</dt>
    <dd>
      {count(schedule.fired)} started{#if schedule.skipped}, {count(schedule.skipped)} skipped because the previous run was
        still running{/if}{#if schedule.missed}, {count(schedule.missed)} missed while the cluster was down{/if}{#if schedule.failed},
        {count(schedule.failed)} could not start{/if}
    </dd>
  </dl>
  <Section title="Upcoming runs">
    <ol>
      {#each schedule.paused ? [] : (schedule.next_fires ?? []) as t (t)}<li>
          <span>{times.date(t)}</span><span class="soft"><Time at={t} /></span>
        </li>{:else}<li class="soft">{schedule.paused ? 'The schedule is paused.' : 'No upcoming runs.'}</li>{/each}
    </ol>
  </Section>
  <Section title="Recent runs">
    <ol>
      {#each own as r (r.id)}
        <li>
          <a class="quiet" href={route.href('runs', r.id)}><State state={r.state} /></a><span class="cut soft">
            {r.error?.message ?? span(took(r, times.now))}
          </span><span class="soft"><Time at={r.created_at} /></span>
        </li>
      {:else}
        <li class="soft">{runs.fault || (runs.data ? none : 'Loading …')}</li>
      {/each}
    </ol>
  </Section>
  <Value label="Definition" value={d} open={false} />
</Panel>

<style>
  ol {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: flex;
    justify-content: space-between;
    gap: var(--gap-3);
    padding: 8px 0;
    border-bottom: 1px solid var(--line-soft);
    font-variant-numeric: tabular-nums;
  }
  li .cut {
    flex: 1;
  }
</style>
