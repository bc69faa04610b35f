<script>
  /** @import { PathOf, Schedule, ScheduleDefinition } from '../base/api.js' */
  import { ABSENT, client } from '../base/client.svelte.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import Form from '../base/Form.svelte';
  import { quote } from '../base/shell.js';
  import { toasts } from '../base/toasts.svelte.js';
  import { tasksOf } from '../modules/params.js';
  import { callOf, definitionOf, flagsOf, textsOf } from './clock.js';
  import ClockForm from './ClockForm.svelte';
  import NextTimes from './NextTimes.svelte';

  // Creates or changes a schedule: what it starts, and when.
  let { ondone } = $props();

  /**
   * Target is a task or a workflow that a schedule can start. Its id is "task NAME" or "workflow NAME".
   * @typedef {{id: string, kind: 'task' | 'workflow', name: string, schema?: Record<string, unknown>}} Target
   */

  let open = $state(false);
  /** @type {Schedule} the schedule that is being edited, or undefined for a new one */
  let existing = $state.raw();
  let name = $state('');
  /** @type {Target[]} */
  let targets = $state.raw([]);
  let targetId = $state('');
  let texts = $state(textsOf()); // the timing fields; also carries stored options such as the queue
  let form = $state();
  /** @type {Target['schema']} */
  let schema = $state.raw();
  let input = $state.raw(); // the last valid value of the form
  let isInputEdited = $state(false);
  let fault = $state('');
  let previewFault = $state('');
  let busy = $state(false);

  const target = $derived(targets.find((t) => t.id === targetId));
  const isSameTarget = $derived(target && existing?.definition[target.kind] === target.name);

  // Saving must not change what the user has not edited. So the stored call is kept until the user edits the input
  // or chooses another target. The form can't edit a canvas or positional arguments.
  const canvas = $derived(existing?.definition.canvas);
  const hasPositionalArgs = $derived(isSameTarget && existing.definition.args?.length > 0);
  const keepsCall = $derived(canvas || hasPositionalArgs || (isSameTarget && !isInputEdited));

  // The field of the definition that holds the form's value.
  const inputField = $derived.by(() => {
    if (target?.kind === 'workflow') return 'params';
    return isSameTarget && existing.definition.kwargs ? 'kwargs' : 'input';
  });

  /**
   * ask opens the dialog for a schedule, or for a new one.
   * @param {Schedule} [schedule]
   */
  export async function ask(schedule) {
    existing = schedule;
    name = schedule?.name ?? '';
    texts = textsOf(schedule?.definition ?? { cron: '0 2 * * *' });
    targetId = targetIdOf(schedule?.definition);
    fault = '';
    resetInput();
    open = true;
    await loadTargets();
  }

  /** @param {ScheduleDefinition} [stored] */
  function targetIdOf(stored) {
    if (stored?.workflow) return `workflow ${stored.workflow}`;
    if (stored?.task) return `task ${stored.task}`;
    return '';
  }

  /** @returns {Target} */
  const newTarget = (kind, name, schema) => ({ id: `${kind} ${name}`, kind, name, schema });

  async function loadTargets() {
    const [modules, workflows] = await Promise.all([
      client.all('modules').catch(() => []),
      client.all('workflows').catch(() => []),
    ]);
    const found = [
      ...workflows.map((workflow) => newTarget('workflow', workflow.name)),
      ...tasksOf(modules).map(({ name, task }) => newTarget('task', name, task.params)),
    ];
    // The selected target stays available even if the lists lack it.
    if (targetId && !found.some((t) => t.id === targetId)) {
      const space = targetId.indexOf(' ');
      found.push(newTarget(targetId.slice(0, space), targetId.slice(space + 1)));
    }
    targets = found;
  }

  // The list of workflows lacks their parameters, so these are loaded when one is chosen.
  $effect(() => {
    schema = target?.schema;
    if (target?.kind !== 'workflow') return;
    const requestedId = target.id;
    client.exact(`workflows/${encodeURIComponent(target.name)}`).then(
      (workflow) => {
        if (requestedId === targetId) schema = workflow.definition.params ?? {};
      },
      () => {}, // the dialog then has no form for parameters
    );
  });

  // A parameter that the schedule leaves out keeps following its default.
  const initial = $derived.by(() => {
    if (!isSameTarget) return undefined;
    const stored = existing.definition[inputField];
    return stored === undefined && schema?.properties ? {} : stored;
  });

  function resetInput() {
    input = undefined;
    isInputEdited = false;
  }

  /** readInput throws if the form is not valid. */
  function readInput() {
    input = form?.value();
    isInputEdited = input !== initial; // an unedited form returns the same object
  }

  function readInputIfValid() {
    try {
      readInput();
    } catch {
      // The user is still typing.
    }
  }

  /** @type {ScheduleDefinition} */
  const definition = $derived.by(() => {
    const clock = definitionOf(texts);
    if (keepsCall) return { ...clock, ...callOf(existing.definition) };
    if (!target) return clock;
    const call = { [target.kind]: target.name };
    if (input !== undefined) call[inputField] = input;
    return { ...clock, ...call };
  });
  const hasTimes = $derived(texts.kind === 'other' || definition.cron || definition.every);
  const ready = $derived((target || canvas) && hasTimes);

  const command = $derived.by(() => {
    const start = `windrow schedule set ${name || 'NAME'}`;
    if (existing || target?.kind !== 'task') return `${start} --definition ${quote(JSON.stringify(definition))}`;
    const inputFlag = input === undefined ? '' : ` --input ${quote(JSON.stringify(input))}`;
    return `${start} ${target.name} ${flagsOf(definition)}${inputFlag}`;
  });

  async function save(event) {
    event.preventDefault();
    busy = true;
    fault = '';
    try {
      if (form) readInput();
      /** @type {PathOf<'schedules'>} */
      const path = `schedules/${encodeURIComponent(name)}`;
      const before = existing?.definition;
      const saved = await client.put(path, definition, existing ? existing.version : ABSENT);
      const undo = async () => {
        await (before ? client.put(path, before, saved.version) : client.remove(path, saved.version));
        ondone();
      };
      toasts.show(existing ? `Saved ${name}` : `Created ${name}`, { undo });
      open = false;
      ondone();
    } catch (error) {
      fault = error.message;
    }
    busy = false;
  }
</script>

<Dialog {open} wide title={existing ? `Edit ${existing.name}` : 'New schedule'} onclose={() => (open = false)}>
  <form class="dialog-form" onsubmit={save}>
    {#if !existing}<label class="captioned">
        Name<input
          bind:value={name}
          required
          pattern="[A-Za-z0-9_][A-Za-z0-9_.\-]*"
          spellcheck="false"
          autocapitalize="off"
          autocomplete="off"
        />
      </label>{/if}
    {#if !canvas}
      <label class="captioned">
        Starts
        <select bind:value={targetId} onchange={resetInput} required>
          <option value="" disabled>Choose a workflow or a task</option>
          {#each [['workflow', 'Workflows'], ['task', 'Tasks']] as [kind, title] (kind)}
            {#if targets.some((t) => t.kind === kind)}<optgroup label={title}>
                {#each targets.filter((t) => t.kind === kind) as t (t.id)}<option value={t.id}>{t.name}</option>{/each}
              </optgroup>{/if}
          {/each}
        </select>
      </label>
      {#if hasPositionalArgs}
        <p class="soft">Positional arguments can't be edited here, and will be kept.</p>
      {:else if target && (target.kind === 'task' || schema?.properties)}
        <fieldset oninput={readInputIfValid} onchange={readInputIfValid}>
          <legend>{target.kind === 'task' ? 'Input' : 'Parameters'}</legend>
          {#key `${targetId} ${Boolean(schema)}`}<Form bind:this={form} {schema} {initial} label="Input" />{/key}
        </fieldset>
      {/if}
    {/if}
    <div class="times">
      <ClockForm bind:texts />
      {#if ready}<NextTimes {name} {definition} bind:fault={previewFault} />{/if}
    </div>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
    <Command text={command} />
    <div class="buttons">
      <button type="button" onclick={() => (open = false)}>Cancel</button>
      <button class="main" disabled={busy || !ready || Boolean(previewFault)}>{existing ? 'Save' : 'Create'}</button>
    </div>
  </form>
</Dialog>

<style>
  form {
    gap: var(--gap-4);
  }
  .times {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(280px, 100%), 1fr));
    gap: var(--gap-4) var(--gap-5);
    align-items: start;
  }
  fieldset {
    margin: 0;
    padding: var(--gap-3) var(--gap-3) 0;
    border: 1px solid var(--line);
    border-radius: var(--round);
  }
  legend {
    padding: 0 4px;
    font-size: var(--small);
    color: var(--soft);
  }
</style>
