<script>
  /** @import { Workflow, WorkflowSchedule } from '../base/api.js' */
  import Plus from '@lucide/svelte/icons/plus';
  import { client } from '../base/client.svelte.js';
  import { timezoneOf } from '../base/cron.js';
  import { ask } from '../base/confirm.svelte.js';
  import Section from '../base/Section.svelte';
  import { toasts } from '../base/toasts.svelte.js';
  import { definitionOf, textsOf } from '../schedules/clock.js';
  import ClockForm from '../schedules/ClockForm.svelte';
  import NextTimes from '../schedules/NextTimes.svelte';
  import Backfill from './Backfill.svelte';
  import Backfills from './Backfills.svelte';

  // The schedule of a workflow, which is a part of its definition, and the
  // backfills of the workflow.
  /** @type {{workflow: Workflow, ondone: Function}} */
  let { workflow, ondone } = $props();

  const before = $derived(workflow.definition.schedule);
  let texts = $state(textsOf());
  let editing = $state(false);
  // An undo, an upload or a rollback changes the schedule, too.
  $effect.pre(() => {
    [texts, editing] = [textsOf(before), Boolean(before)];
  });
  let fault = $state('');
  let busy = $state(false);
  let backfill = $state();
  let backfills = $state();

  const definition = $derived(definitionOf(texts));
  const path = $derived(/** @type {const} */ (`workflows/${encodeURIComponent(workflow.name)}`));
  const timed = $derived(definition.cron || definition.every || texts.kind === 'other');
  const params = $derived(typeof before === 'object' ? before?.params : undefined);

  /**
   * base is the version of the workflow to change. The request fails if there is a newer one.
   * @param {WorkflowSchedule} [schedule]
   * @param {Pick<Workflow, 'version' | 'definition'>} [base]
   */
  async function put(schedule, base = workflow) {
    const body = { ...base.definition, schedule };
    if (!schedule) delete body.schedule;
    const got = await client.put(path, body, base.version);
    await ondone();
    return { version: got.version, definition: body };
  }

  async function save(event) {
    event.preventDefault();
    busy = true;
    try {
      const old = before;
      const got = await put(params ? { ...definition, params } : definition);
      toasts.show(`Saved the schedule as version ${got.version} of ${workflow.name}`, { undo: () => put(old, got) });
    } catch (f) {
      toasts.fail(f);
    }
    busy = false;
  }

  const remove = () =>
    ask({
      title: 'Remove the schedule?',
      text: `${workflow.name} will then only run when started manually. This creates a new version of the workflow.`,
      command: `windrow push ${workflow.name}.yaml`,
      action: 'Remove',
      run: async () => {
        const old = before;
        const got = await put();
        toasts.show('Removed the schedule', { undo: () => put(old, got) });
      },
    });
</script>

<div class="parts">
  <Section title="Schedule">
    {#snippet actions()}{#if before && editing}<button class="small plain" onclick={remove}>
          Remove
        </button>{/if}{/snippet}
    {#if editing}
      <form onsubmit={save}>
        <ClockForm bind:texts />
        {#if timed}<NextTimes
            name={workflow.name}
            definition={{ ...definition, workflow: workflow.name, params }}
            bind:fault
          />{/if}
        {#if workflow.module}<p class="soft small">
            This workflow belongs to module {workflow.module}. The next upload will overwrite your changes.
          </p>{/if}
        <div class="buttons">
          <button class="main" disabled={busy || Boolean(fault) || !timed}>Save schedule</button>
        </div>
      </form>
    {:else}
      <p class="none soft">{workflow.name} only runs when started manually.</p>
      <button onclick={() => (editing = true)}><Plus />Add a schedule</button>
    {/if}
  </Section>
  <Section title="Backfills">
    {#snippet actions()}<button class="small" disabled={!before} onclick={() => backfill.ask(workflow.name)}>
        Backfill past dates
      </button>{/snippet}
    <Backfills
      timezone={timezoneOf(workflow.definition.schedule)}
      bind:this={backfills}
      workflow={workflow.name}
      scheduled={Boolean(before)}
    />
  </Section>
</div>
<Backfill timezone={timezoneOf(workflow.definition.schedule)} bind:this={backfill} ondone={() => backfills.touch()} />

<style>
  .parts {
    display: grid;
    grid-template-columns: minmax(0, 1fr) minmax(0, 1fr);
    gap: var(--gap-6) var(--gap-7);
    align-items: start;
  }
  form {
    display: grid;
    gap: var(--gap-5);
    padding-top: var(--gap-4);
  }
  .none {
    padding: var(--gap-3) 0;
  }
  @media (max-width: 900px) {
    .parts {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
