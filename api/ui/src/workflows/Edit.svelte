<script>
  import { ABSENT, client, ifVersion } from '../base/client.svelte.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import { many } from '../base/format.js';
  import { toasts } from '../base/toasts.svelte.js';

  // Creates a workflow, or a new version of one, from its definition in YAML. The
  // server checks the text while it is written.
  let { ondone } = $props();

  // Delay in milliseconds after a key, before the server is asked.
  const PAUSE = 400;

  let open = $state(false);
  let old = $state.raw();
  let name = $state('');
  let text = $state('');
  let checked = $state.raw(); // response to the dry run
  let fault = $state('');
  let busy = $state(false);
  let timer;

  export async function ask(of = '', definition = '', workflow) {
    [old, name, text, checked, fault, open] = [workflow, of, definition, undefined, '', true];
    if (!of) text = await example();
    else check();
  }

  // The example uses a task that exists, so that it can be saved as it is.
  async function example() {
    const { items } = await client.get('modules', { limit: 10 }).catch(() => ({ items: [] }));
    const m = items.find((m) => m.tasks?.length);
    const task = m ? (m.tasks[0].full_name ? m.tasks[0].name : `${m.name}.${m.tasks[0].name}`) : 'MODULE.TASK';
    return `description: What the workflow does\ntasks:\n  first: {task: ${task}}\n  second: {task: ${task}, after: [first]}\n`;
  }

  const put = async (dry_run) =>
    (
      await client.fetch(`workflows/${encodeURIComponent(name)}`, {
        method: 'PUT',
        query: { dry_run },
        body: text,
        headers: { 'Content-Type': 'application/yaml', ...ifVersion(old ? old.version : ABSENT) },
      })
    ).json();

  function typed() {
    checked = undefined;
    clearTimeout(timer);
    timer = setTimeout(check, PAUSE);
  }

  async function check() {
    if (!name || !text.trim()) return;
    const sent = text;
    try {
      const got = await put('true');
      if (sent === text) [checked, fault] = [got, ''];
    } catch (f) {
      if (sent === text) [checked, fault] = [undefined, f.message];
    }
  }

  async function save(event) {
    event.preventDefault();
    busy = true;
    try {
      const got = await put();
      toasts.show(`Saved ${name} as version ${got.version}`);
      open = false;
      ondone(name);
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }
</script>

<Dialog
  {open}
  wide
  title={old ? `Edit ${name}` : 'New workflow'}
  text={old ? 'This creates a new version for future runs. Unfinished runs keep theirs.' : undefined}
  onclose={() => (open = false)}
>
  <form class="dialog-form" onsubmit={save}>
    {#if old?.module}<p class="soft">
        This workflow belongs to module {old.module}. The next upload of the module replaces your changes.
      </p>{/if}
    {#if !old}<label class="captioned">
        Name<input
          bind:value={name}
          oninput={typed}
          required
          pattern="[A-Za-z0-9_][A-Za-z0-9_.\-]*"
          spellcheck="false"
          autocapitalize="off"
          autocomplete="off"
        />
      </label>{/if}
    <label class="captioned">
      Definition<textarea
        class="mono"
        rows="16"
        bind:value={text}
        oninput={typed}
        required
        spellcheck="false"
        autocapitalize="off"
        autocomplete="off"></textarea>
    </label>
    <p role="status" class:soft={!checked} class:valid={checked}>
      {checked
        ? `Valid: ${many(checked.task_count, 'step')}`
        : fault
          ? ''
          : 'The server checks the definition while you write.'}
    </p>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
    <Command text="windrow workflow apply {name || 'NAME'}.yaml" />
    <div class="buttons">
      <button type="button" onclick={() => (open = false)}>Cancel</button>
      <button class="main" disabled={busy || Boolean(fault)}>{old ? 'Save a new version' : 'Create'}</button>
    </div>
  </form>
</Dialog>

<style>
  textarea {
    white-space: pre;
    overflow: auto;
    line-height: 18px;
  }
  .valid {
    color: var(--success);
  }
</style>
