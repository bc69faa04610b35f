<script>
  import Plus from '@lucide/svelte/icons/plus';
  import Icon from '@lucide/svelte/icons/calendar-days';
  import { client } from '../base/client.svelte.js';
  import Empty from '../base/Empty.svelte';
  import { when } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Page from '../base/Page.svelte';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import { times } from '../base/times.svelte.js';
  import { DAY, heapsOf } from './lanes.js';
  import Lanes from './Lanes.svelte';
  import ScheduleDialog from './ScheduleDialog.svelte';
  import SchedulePanel from './SchedulePanel.svelte';
  import Week from './Week.svelte';

  // What schedules started in the last 24 hours, and what comes in the next ones.
  const PAGE = 1000;
  const PAGES = 3; // of runs

  const schedules = new Live((signal) => client.all('schedules', signal), { wakes: (s) => s.runs?.length });
  const runs = new Live(
    async (signal) => {
      const all = [];
      let cursor;
      for (let i = 0; i < PAGES && (cursor || !i); i++) {
        const page = await client.get('runs', { since: '24h', top_level: 'true', limit: PAGE, cursor }, signal);
        all.push(...page.items);
        cursor = page.next_cursor;
      }
      return { items: all.filter((r) => r.schedule), partial: Boolean(cursor) };
    },
    { every: 15_000, wakes: (s) => s.runs?.length },
  );
  const delayed = new Live((signal) => client.get('tasks', { state: 'pending,retry', limit: PAGE }, signal), {
    every: 15_000,
  });
  $effect(() => {
    const stops = [schedules, runs, delayed].map((l) => l.start());
    return () => stops.forEach((stop) => stop());
  });

  let dialog = $state();

  const fault = $derived(schedules.fault || runs.fault || delayed.fault);
  const start = $derived(times.now - DAY);
  const end = $derived(times.now + DAY);
  const later = $derived((delayed.data?.items ?? []).filter((t) => t.ready_at && Date.parse(t.ready_at) > times.now));
  const heaps = (state) =>
    heapsOf(
      later.filter((t) => (t.state === 'retry') === (state === 'retry')).map((t) => Date.parse(t.ready_at)),
      start,
      end,
    );
  const soonest = (s) => (s.paused || !s.next_fires?.length ? Infinity : Date.parse(s.next_fires[0]));
  const sorted = $derived(
    (schedules.data ?? []).toSorted((a, b) => soonest(a) - soonest(b) || a.name.localeCompare(b.name)),
  );
  const chosen = $derived(route.id && sorted.find((s) => s.name === route.id));
</script>

<div class="split">
  <div class="view">
    <Page title="Schedules">
      {#snippet actions()}<button class="main" onclick={() => dialog.ask()}><Plus />New schedule</button>{/snippet}
      {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
      {#if sorted.length}
        <Lanes
          {sorted}
          runs={runs.data?.items ?? []}
          {start}
          {end}
          heaps={{ Delayed: heaps('pending'), Retries: heaps('retry') }}
          ondone={schedules.refresh}
          onedit={(s) => dialog.ask(s)}
        />
        {#if runs.data?.partial}<p class="soft">There were too many runs in the last 24 hours to show them all.</p>{/if}
        {#if delayed.data?.next_cursor}<p class="soft">
            The counts of delayed tasks and retries cover only the newest waiting tasks.
          </p>{/if}
      {:else if schedules.data}
        <Empty icon={Icon} title="No schedules yet" text="A schedule starts a task or a workflow at set times.">
          <button class="main" onclick={() => dialog.ask()}><Plus />New schedule</button>
        </Empty>
      {:else if !schedules.fault}
        <Skeleton rows={8} />
      {/if}
      <Section title="All tasks in the last 7 days"><Week /></Section>
    </Page>
  </div>
  {#if chosen}
    {#key chosen.name}<SchedulePanel
        schedule={chosen}
        text={when(chosen.definition)}
        ondone={schedules.refresh}
        onedit={() => dialog.ask(chosen)}
        onclose={() => route.go('schedules')}
      />{/key}
  {/if}
</div>
<ScheduleDialog bind:this={dialog} ondone={schedules.refresh} />

<style>
  .view {
    overflow: auto;
  }
</style>
