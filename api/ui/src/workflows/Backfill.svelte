<script>
  /** @import { BackfillStart, ResponseOf } from '../base/api.js' */
  import { client } from '../base/client.svelte.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import { many } from '../base/format.js';
  import { inZone } from '../base/times.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';

  // Runs a workflow for past dates. It first shows which ones.
  let { timezone, ondone } = $props();

  const DAY = 86_400_000;
  const MAX_SHOWN = 60; // dates in the preview

  let name = $state(''); // of the workflow; empty while the dialog is closed
  let from = $state('');
  let to = $state('');
  /** @type {BackfillStart['reprocess']} */
  let reprocess = $state('none');
  let maxActiveRuns = $state(3);
  /** @type {ResponseOf<'POST', typeof path>} */
  let preview = $state.raw();
  let fault = $state('');
  let busy = $state(false);

  const zone = $derived(inZone(timezone));
  const daysAgo = (n) => new Date(Date.parse(zone.iso(Date.now())) - n * DAY).toISOString().slice(0, 10);

  /** ask opens the dialog. first and last are dates such as 2027-01-31. */
  export function ask(workflow, first = daysAgo(7), last = daysAgo(1)) {
    name = workflow;
    from = first;
    to = last;
    reprocess = 'none';
    preview = undefined;
    fault = '';
  }

  // A date without a time means the whole day in the schedule's time zone.
  const body = $derived({ start: from, end: to, reprocess, max_active_runs: maxActiveRuns });
  const path = $derived(/** @type {const} */ (`workflows/${encodeURIComponent(name)}/backfill`));
  const command = $derived(
    [
      'windrow backfill create',
      name,
      `--from ${from} --to ${to}`,
      reprocess !== 'none' && `--reprocess ${reprocess}`,
      `--max-active-runs ${maxActiveRuns}`,
    ]
      .filter(Boolean)
      .join(' '),
  );

  // Each change of the form requests a new preview. Responses can arrive out of order, so only the latest request counts.
  let latestRequest = 0;

  async function loadPreview() {
    const request = ++latestRequest;
    preview = undefined;
    try {
      const response = await client.post(path, { ...body, dry_run: true });
      if (request !== latestRequest) return;
      preview = response;
      fault = '';
    } catch (error) {
      if (request !== latestRequest) return;
      fault = error.message;
    }
  }

  $effect(() => {
    const isComplete = name && from && to && maxActiveRuns;
    if (isComplete) loadPreview();
  });

  const dates = $derived(preview?.logical_dates ?? []); // at most 1,000
  const total = $derived(preview ? preview.ticks - preview.skipped : 0);

  const datesText = $derived.by(() => {
    if (!dates.length) return '';
    const shown = dates.slice(0, MAX_SHOWN).map((at) => `${zone.day(at)}, ${zone.clock(at)}`);
    const ellipsis = dates.length > MAX_SHOWN ? ' …' : '';
    return `${shown.join(' · ')}${ellipsis} (${zone.name})`;
  });

  async function cancel(id) {
    await client.post(`backfills/${encodeURIComponent(id)}/cancel`, {});
    ondone();
  }

  async function start(event) {
    event.preventDefault();
    busy = true;
    try {
      const { id } = await client.post(path, body);
      toasts.show(`Backfilling ${many(total, 'date')}`, { undo: () => cancel(id) });
      name = '';
      ondone();
    } catch (error) {
      fault = error.message;
    }
    busy = false;
  }
</script>

<Dialog
  open={Boolean(name)}
  title="Backfill {name}"
  text="This starts a run for each past date of the schedule."
  onclose={() => (name = '')}
>
  <form class="dialog-form" onsubmit={start}>
    <div class="pair">
      <label class="captioned">From<input type="date" bind:value={from} max={to} required /></label>
      <label class="captioned">To<input type="date" bind:value={to} min={from} required /></label>
    </div>
    <label class="captioned">
      Dates that already have a run
      <select bind:value={reprocess}>
        <option value="none">Skip them</option>
        <option value="failed">Run them again if they failed</option>
        <option value="completed">Run all of them again</option>
      </select>
    </label>
    <label class="captioned">
      Concurrent runs<input type="number" min="1" max="1000" bind:value={maxActiveRuns} required />
    </label>
    <div class="preview" role="status">
      {#if preview}
        <p>
          <b>{many(total, 'run')}</b>{#if preview.skipped}<span class="soft">
              , {many(preview.skipped, 'date')} skipped
            </span>{/if}
        </p>
        <p class="soft small">{datesText}</p>
      {:else if !fault}
        <p class="soft">Loading …</p>
      {/if}
    </div>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
    <Command text={command} />
    <div class="buttons">
      <button type="button" onclick={() => (name = '')}>Cancel</button>
      <button class="main" disabled={busy || !dates.length}>
        {dates.length ? `Start ${many(total, 'run')}` : 'Start'}
      </button>
    </div>
  </form>
</Dialog>

<style>
  .pair {
    display: grid;
    grid-template-columns: 1fr 1fr;
    gap: var(--gap-3);
  }
  b {
    font-weight: 600;
  }
  .preview {
    max-height: 140px;
    padding: var(--gap-2) var(--gap-3);
    overflow: auto;
    border-radius: var(--round);
    background: var(--sunken);
  }
</style>
