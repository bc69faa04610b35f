<script>
  import { client } from '../base/client.svelte.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import FilePicker from '../base/FilePicker.svelte';
  import Form from '../base/Form.svelte';
  import { overview } from '../base/overview.svelte.js';
  import { route } from '../base/route.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';
  import { callOf, commandOf, emptyFields } from './call.js';

  // Runs a task with the input and the files of a form, and opens it.
  let isCommand = $state(false);

  let name = $state('');
  let task = $state.raw();
  let form = $state();
  let fields = $state(emptyFields());
  let files = $state([]);
  let progress = $state.raw();
  let fault = $state('');
  let busy = $state(false);
  let upload; // aborts the request

  /** ask shows the form. name is the task's full name, declared its entry in module.tasks. */
  export function ask(full, declared, module) {
    isCommand = module.kind === 'command';
    [name, task, fields, files, fault] = [full, declared, emptyFields(), [], ''];
  }

  const command = $derived.by(() => {
    try {
      return commandOf(callOf(name, fields, form), files);
    } catch {
      return commandOf({ task: name }, files); // a field is not complete
    }
  });

  function close() {
    upload?.abort();
    name = '';
  }

  async function start(event) {
    event.preventDefault();
    busy = true;
    fault = '';
    upload = new AbortController();
    try {
      const { id } = await client.postWithFiles('tasks', callOf(name, fields, form), {
        part: 'call',
        files,
        signal: upload.signal,
        onprogress: (now) => (progress = now),
      });
      toasts.show(`Submitted ${name}`);
      overview.touch();
      name = '';
      route.go('tasks', id);
    } catch (f) {
      fault = f.message;
    }
    busy = false;
    progress = undefined;
  }
</script>

{#snippet line(label, key, placeholder)}
  <label class="captioned">
    {label}<input bind:value={fields[key]} {placeholder} spellcheck="false" autocapitalize="off" autocomplete="off" />
  </label>
{/snippet}

<Dialog open={Boolean(name)} title="Run {name}" text={task?.description} onclose={close}>
  <form class="dialog-form" onsubmit={start}>
    {#if isCommand}
      {@render line('Arguments', 'argv', 'as in a shell: --width 80 in.svg out.png')}
      <label class="captioned">
        Format of stdin
        <select bind:value={fields.stdin}>
          <option value="json">JSON</option>
          <option value="raw">Plain text</option>
        </select>
      </label>
    {/if}
    {#if fields.stdin === 'raw'}
      <label class="captioned">
        Input<textarea class="mono" rows="4" spellcheck="false" bind:value={fields.text}></textarea>
      </label>
    {:else}
      {#key name}<Form bind:this={form} schema={task?.params} label="Input" />{/key}
    {/if}
    <FilePicker bind:files {progress} />
    {@render line('Outputs to keep', 'outputs', 'names or patterns: out.png *.csv')}
    <details>
      <summary>Options</summary>
      <div class="dialog-form options">
        {@render line('Queue', 'queue', "the task's default")}
        {@render line('Memory limit', 'memory', 'such as 1GiB, including files')}
        {#if isCommand}
          {@render line('Environment', 'env', 'NAME=VALUE OTHER=VALUE')}
          {@render line('Exit codes that mean success', 'exitCodes', '0')}
          <label class="captioned">
            Format of stdout
            <select bind:value={fields.output}>
              <option value="">The task's default</option>
              <option value="text">Plain text</option>
              <option value="file">Binary, only for download</option>
            </select>
          </label>
        {/if}
      </div>
    </details>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
    <Command text={command} />
    <div class="buttons">
      <button type="button" onclick={close}>Cancel</button>
      <button class="main" disabled={busy}>Run</button>
    </div>
  </form>
</Dialog>

<style>
  .options {
    margin-top: var(--gap-2);
  }
</style>
