<script>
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

  let open = $state(false);
  let old = $state.raw();
  let name = $state('');
  let what = $state(''); // "task NAME" or "workflow NAME"
  let targets = $state.raw([]); // {id, kind, name, schema}
  let texts = $state(textsOf());
  let form = $state();
  let input = $state.raw(); // value of the form for the preview
  let fault = $state('');
  let preview = $state('');
  let busy = $state(false);

  const target = $derived(targets.find((t) => t.id === what));
  // A canvas has no form. It stays as it is.
  const canvas = $derived(old?.definition.canvas);

  // The call is unchanged until the user edits it. The form can't edit positional arguments.
  let changed = $state(false);
  const same = $derived(target && old?.definition[target.kind] === target.name);
  const args = $derived(same && old.definition.args?.length > 0);
  const kept = $derived(canvas || args || (same && !changed));
  // The member of the definition that holds the form's value.
  const member = $derived(target?.kind === 'workflow' ? 'params' : same && old.definition.kwargs ? 'kwargs' : 'input');

  export async function ask(schedule) {
    const d = schedule?.definition;
    old = schedule;
    name = schedule?.name ?? '';
    texts = textsOf(d ?? { cron: '0 2 * * *' });
    [fault, input, changed, open] = ['', undefined, false, true];
    what = d?.workflow ? `workflow ${d.workflow}` : d?.task ? `task ${d.task}` : '';
    const [modules, workflows] = await Promise.all(
      ['modules', 'workflows'].map((path) => client.all(path).catch(() => [])),
    );
    const tasks = tasksOf(modules).map(({ name, task }) => ({ kind: 'task', name, schema: task.params }));
    targets = [...workflows.map((w) => ({ kind: 'workflow', name: w.name })), ...tasks].map((t) => ({
      ...t,
      id: `${t.kind} ${t.name}`,
    }));
    if (what && !targets.some((t) => t.id === what))
      targets = [...targets, { id: what, kind: what.split(' ')[0], name: what.slice(what.indexOf(' ') + 1) }];
  }

  // The parameters of a workflow are only in its whole definition.
  let schema = $state.raw();
  $effect(() => {
    schema = target?.schema;
    if (target?.kind !== 'workflow') return;
    const of = target.id;
    client.exact(`workflows/${encodeURIComponent(target.name)}`).then(
      (w) => of === what && (schema = w.definition.params ?? {}),
      () => {},
    );
  });

  // A parameter that the schedule leaves out keeps following its default.
  const initial = $derived.by(() => {
    if (!same) return undefined;
    const stored = old.definition[member];
    return stored === undefined && schema?.properties ? {} : stored;
  });

  function read() {
    input = form?.value();
    changed = input !== initial;
  }

  function typed() {
    try {
      read();
    } catch {
      // The user is still typing.
    }
  }

  const definition = $derived.by(() => {
    const clock = definitionOf(texts);
    if (kept) return { ...clock, ...callOf(old.definition) };
    if (!target) return clock;
    return { ...clock, [target.kind]: target.name, ...(input !== undefined && { [member]: input }) };
  });
  const ready = $derived((target || canvas) && (texts.kind === 'other' || definition.cron || definition.every));
  const command = $derived(
    target?.kind === 'task' && !old
      ? `windrow schedule set ${name || 'NAME'} ${target.name} ${flagsOf(definition)}${input === undefined ? '' : ` --input ${quote(JSON.stringify(input))}`}`
      : `windrow schedule set ${name || 'NAME'} --definition ${quote(JSON.stringify(definition))}`,
  );

  async function save(event) {
    event.preventDefault();
    busy = true;
    fault = '';
    try {
      if (form) read();
      const path = `schedules/${encodeURIComponent(name)}`;
      const before = old?.definition;
      const saved = await client.put(path, definition, old ? old.version : ABSENT);
      const undo = async () => {
        await (before ? client.put(path, before, saved.version) : client.remove(path, saved.version));
        ondone();
      };
      toasts.show(old ? `Saved ${name}` : `Created ${name}`, { undo });
      open = false;
      ondone();
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }
</script>

<Dialog {open} wide title={old ? `Edit ${old.name}` : 'New schedule'} onclose={() => (open = false)}>
  <form class="dialog-form" onsubmit={save}>
    {#if !old}<label class="captioned">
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
        <select bind:value={what} onchange={() => ([input, changed] = [undefined, false])} required>
          <option value="" disabled>Choose a workflow or a task</option>
          {#each [['workflow', 'Workflows'], ['task', 'Tasks']] as [kind, title] (kind)}
            {#if targets.some((t) => t.kind === kind)}<optgroup label={title}>
                {#each targets.filter((t) => t.kind === kind) as t (t.id)}<option value={t.id}>{t.name}</option>{/each}
              </optgroup>{/if}
          {/each}
        </select>
      </label>
      {#if args}
        <p class="soft">Positional arguments can't be edited here, and will be kept.</p>
      {:else if target && (target.kind === 'task' || schema?.properties)}
        <fieldset oninput={typed} onchange={typed}>
          <legend>{target.kind === 'task' ? 'Input' : 'Parameters'}</legend>
          {#key `${what} ${Boolean(schema)}`}<Form bind:this={form} {schema} {initial} label="Input" />{/key}
        </fieldset>
      {/if}
    {/if}
    <div class="times">
      <ClockForm bind:texts />
      {#if ready}<NextTimes {name} {definition} bind:fault={preview} />{/if}
    </div>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
    <Command text={command} />
    <div class="buttons">
      <button type="button" onclick={() => (open = false)}>Cancel</button>
      <button class="main" disabled={busy || !ready || Boolean(preview)}>{old ? 'Save' : 'Create'}</button>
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
