<script>
  import { client } from '../base/client.svelte.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import Form from '../base/Form.svelte';
  import { overview } from '../base/overview.svelte.js';
  import { route } from '../base/route.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';

  // Runs a task with the input of a form, and opens it.
  let name = $state('');
  let task = $state.raw();
  let form = $state();
  let queue = $state('');
  let command = $state('');
  let fault = $state('');
  let busy = $state(false);

  /** ask shows the form. name is the task's full name, task its declaration in the module. */
  export function ask(full, declared) {
    [name, task, queue, fault] = [full, declared, '', ''];
    describe();
  }

  function describe() {
    let input;
    try {
      input = form?.value();
    } catch {
      // The text is not complete.
    }
    command = [
      'windrow task run',
      name,
      input !== undefined && `--input '${JSON.stringify(input).replaceAll("'", String.raw`'\''`)}'`,
      queue && `--queue ${queue}`,
    ]
      .filter(Boolean)
      .join(' ');
  }

  async function start(event) {
    event.preventDefault();
    busy = true;
    fault = '';
    try {
      const { id } = await client.post('tasks', { task: name, input: form.value(), queue: queue || undefined });
      toasts.show(`Submitted ${name}`);
      overview.touch();
      name = '';
      route.go('tasks', id);
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }
</script>

<Dialog open={Boolean(name)} title="Run {name}" text={task?.description} onclose={() => (name = '')}>
  <form class="dialog-form" onsubmit={start} oninput={describe} onchange={describe}>
    {#key name}<Form bind:this={form} schema={task?.params} label="Input" />{/key}
    <details>
      <summary>Options</summary>
      <label class="captioned">
        Queue<input
          bind:value={queue}
          placeholder="that of the task"
          spellcheck="false"
          autocapitalize="off"
          autocomplete="off"
        />
      </label>
    </details>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
    <Command text={command} />
    <div class="buttons">
      <button type="button" onclick={() => (name = '')}>Cancel</button>
      <button class="main" disabled={busy}>Run</button>
    </div>
  </form>
</Dialog>

<style>
  label {
    margin-top: var(--gap-2);
  }
</style>
