<script>
  import Cancel from '@lucide/svelte/icons/circle-stop';
  import Pause from '@lucide/svelte/icons/pause';
  import Play from '@lucide/svelte/icons/play';
  import { client } from '../base/client.svelte.js';
  import { ask } from '../base/confirm.svelte.js';
  import { brief, many } from '../base/format.js';
  import { Live } from '../base/live.svelte.js';
  import Menu from '../base/Menu.svelte';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import State from '../base/State.svelte';
  import { inZone } from '../base/times.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';

  // The backfills of a workflow with their progress.
  let { workflow, scheduled, timezone } = $props();

  const list = new Live((signal) => client.all('backfills', signal), { every: 5000, wakes: (s) => s.runs?.length });
  $effect(() => list.start());
  export const touch = () => list.refresh();

  const own = $derived(list.data?.filter((b) => b.workflow === workflow));
  const STATES = [
    ['failed', 'failure'],
    ['success', 'success'],
    ['running', 'running'],
    ['queued', 'waiting'],
    ['cancelled', 'waiting'],
  ];
  const total = (b) =>
    Math.max(
      1,
      STATES.reduce((sum, [s]) => sum + b.runs[s], 0),
    );
  const text = (b) =>
    STATES.filter(([s]) => b.runs[s])
      .map(([s]) => `${b.runs[s]} ${s === 'success' ? 'succeeded' : s}`)
      .join(', ');

  const post = async (b, action) => {
    await client.post(`backfills/${encodeURIComponent(b.id)}/${action}`, {});
    list.refresh();
  };
  async function steer(b, action) {
    try {
      await post(b, action);
      toasts.show(action === 'pause' ? 'Paused the backfill. Active runs will continue.' : 'Resumed the backfill', {
        undo: () => post(b, action === 'pause' ? 'resume' : 'pause'),
      });
    } catch (f) {
      toasts.fail(f);
    }
  }
  const cancel = (b) =>
    ask({
      title: 'Cancel this backfill?',
      text: `This cancels ${many(b.runs.running + b.runs.queued, 'run')} and starts no new ones. This can't be undone.`,
      command: `windrow backfill cancel ${brief(b.id)}`,
      action: 'Cancel the backfill',
      danger: true,
      run: () => post(b, 'cancel'),
    });
  const menu = (b) =>
    b.state === 'running'
      ? [
          b.paused
            ? { text: 'Resume', icon: Play, run: () => steer(b, 'resume') }
            : { text: 'Pause', icon: Pause, run: () => steer(b, 'pause') },
          { text: 'Cancel', icon: Cancel, danger: true, run: () => cancel(b) },
        ]
      : [];
</script>

{#if own?.length}
  <ul>
    {#each own as b (b.id)}
      <li>
        <div class="head">
          <a class="quiet" href={route.href('runs', '', { workflow })}>
            {inZone(timezone).day(b.start)} – {inZone(timezone).day(b.end)}
          </a>
          <State state={b.paused && b.state === 'running' ? 'paused' : b.state} />
          <Menu label="Actions for the backfill" items={menu(b)} />
        </div>
        <span class="bar" role="img" aria-label={text(b)}>
          {#each STATES as [s, tone] (s)}<i class="t-{tone}" style:width="{(b.runs[s] / total(b)) * 100}%"></i>{/each}
        </span>
        <p class="soft small">{text(b)}{b.skipped ? `, ${b.skipped} skipped` : ''}</p>
        {#if b.error}<p class="fault small">{b.error}</p>{/if}
      </li>
    {/each}
  </ul>
{:else if own}
  <p class="none soft">
    {scheduled
      ? 'A backfill runs the workflow for past dates of its schedule.'
      : 'Add a schedule first. It determines which dates a backfill runs.'}
  </p>
{:else if list.fault}
  <p class="fault" role="alert">{list.fault}</p>
{:else}
  <Skeleton rows={3} />
{/if}

<style>
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: grid;
    gap: 6px;
    padding: var(--gap-3) 0;
    border-bottom: 1px solid var(--line-soft);
  }
  .head {
    display: flex;
    align-items: center;
    gap: var(--gap-3);
    min-height: 28px;
  }
  .head a {
    flex: 1;
    font-weight: 500;
  }
  .bar {
    display: flex;
    height: 8px;
    overflow: hidden;
    border-radius: 4px;
    background: var(--waiting-soft);
  }
  i {
    background: var(--tone-fill);
  }
  .none {
    padding: var(--gap-3) 0;
  }
</style>
