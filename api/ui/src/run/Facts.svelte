<script>
  /** @import { Run } from '../base/api.js' */
  import Pencil from '@lucide/svelte/icons/pencil';
  import { ABSENT, client, ifVersion } from '../base/client.svelte.js';
  import Copy from '../base/Copy.svelte';
  import Form from '../base/Form.svelte';
  import { count, span } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import { inZone, times } from '../base/times.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';
  import TraceLink from '../base/TraceLink.svelte';
  import Value from '../base/Value.svelte';
  import Files from './Files.svelte';

  // Everything else that is known about a run: why it started, its parameters,
  // dates, note and result.
  /** @type {{run: Run, ondone: Function}} */
  let { run, ondone } = $props();

  const NOTE = { properties: { note: { title: 'Note', type: 'string', format: 'textarea' } } };

  let form = $state();
  let initial = $state.raw();
  let editing = $state(false);
  let version = ABSENT; // of the note that is being edited

  function edit() {
    initial = { note: run.note ?? '' };
    version = run.note_version ?? ABSENT;
    editing = true;
  }

  async function save(event) {
    event.preventDefault();
    try {
      await client.fetch(`runs/${encodeURIComponent(run.id)}/note`, {
        method: 'PUT',
        headers: { 'Content-Type': 'application/json', ...ifVersion(version) },
        body: JSON.stringify(form.value()),
      });
      await ondone();
      toasts.show('Saved the note');
      editing = false;
    } catch (fault) {
      toasts.fail(fault);
      ondone(); // reads the note that somebody else may have written
    }
  }

  const STARTED = {
    manual: 'Manually',
    scheduled: 'By a schedule',
    backfill: 'By a backfill',
    child: 'By another task',
    asset: 'By an asset event',
  };
  const zone = $derived(inZone(run.timezone));
  const facts = $derived(
    [
      ['Started', run.started_by ? `By ${run.started_by}` : (STARTED[run.type] ?? run.type)],
      ['Logical date', run.logical_date && zone.exact(run.logical_date)],
      [
        'Data interval',
        run.data_interval_end > run.data_interval_start &&
          `${zone.date(run.data_interval_start)} to ${zone.date(run.data_interval_end)}`,
      ],
      ['Created', times.exact(run.created_at)],
      ['Finished', times.exact(run.finished_at)],
      [
        'Time in queue',
        !run.cleared && run.started_at && span(Date.parse(run.started_at) - Date.parse(run.created_at)),
      ],
      [run.workflow ? 'Steps' : 'Tasks', count(run.task_count)],
      [
        'Labels',
        run.labels &&
          Object.entries(run.labels)
            .map(([k, v]) => `${k}=${v}`)
            .join(', '),
      ],
      ['Kept until', times.exact(run.removed_at)],
    ].filter(([, v]) => v),
  );
</script>

<h2 class="unseen">Details</h2>
<div class="facts-page">
  <dl class="facts">
    <dt>ID</dt>
    <dd><span class="mono">{run.id}</span> <Copy text={run.id} label="Copy ID" /></dd>
    {#if run.workflow}<dt>Workflow</dt>
      <dd>
        <a href={route.href('workflows', run.workflow, { view: 'definition', version: run.version })}>
          {run.workflow}, version {run.version} of its definition
        </a>
      </dd>{/if}
    {#if run.modules}<dt>{run.cleared && !run.finished_at ? 'Current code' : 'Code'}</dt>
      <dd>{run.modules.join(', ')}</dd>{/if}
    {#if run.schedule}<dt>Schedule</dt>
      <dd><a href={route.href('schedules', run.schedule)}>{run.schedule}</a></dd>{/if}
    {#if run.parent}<dt>Started by</dt>
      <dd><a href={route.href('tasks', run.parent)}>the parent task</a></dd>{/if}
    {#if run.cause}<dt>Cause</dt>
      <dd><a href={route.href('tasks', run.cause)}>the task that failed</a></dd>{/if}
    {#each facts as [name, value] (name)}<dt>{name}</dt>
      <dd>{value}</dd>{/each}
    <TraceLink of={run} />
    {#if run.workflow}
      <dt>Note</dt>
      <dd>
        {#if editing}
          <form onsubmit={save}>
            <Form bind:this={form} schema={NOTE} {initial} />
            <div class="buttons">
              <button class="main">Save</button><button type="button" onclick={() => (editing = false)}>Cancel</button>
            </div>
          </form>
        {:else}
          <span style:white-space="pre-wrap">{run.note || '–'}</span>{#if run.note_by}<span class="soft">
              &ensp;by {run.note_by}
            </span>{/if}
          <button class="plain icon small" aria-label="Edit the note" onclick={edit}>
            <Pencil size={14} />
          </button>
        {/if}
      </dd>
    {/if}
  </dl>
  <div class="values">
    {#if run.params && Object.keys(run.params).length}<Value label="Parameters" value={run.params} />{/if}
    {#if run.events?.length}<Value label="Asset events" value={run.events} />{/if}
    {#if 'result' in run && run.result !== null}<Value label="Result" value={run.result} />{/if}
    {#if run.result_too_large}<p class="soft">
        The result is too large. Open the individual tasks to see their results.
      </p>{/if}
    {#if run.workflow}<Files {run} />{/if}
  </div>
</div>

<style>
  .facts-page {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(360px, 100%), 1fr));
    gap: var(--gap-5) var(--gap-6);
    align-items: start;
  }
  .values {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--gap-3);
  }
  form {
    display: grid;
    gap: var(--gap-2);
  }
</style>
