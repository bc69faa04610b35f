<script>
  import { client } from '../base/client.svelte.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import FilePicker from '../base/FilePicker.svelte';
  import Form from '../base/Form.svelte';
  import { brief } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import { quote } from '../base/shell.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { toasts } from '../base/toasts.svelte.js';

  // Starts a run of a workflow, with a form for its parameters. It can begin with
  // the parameters and dates of an earlier run.
  let name = $state('');
  let old = $state.raw();
  let schema = $state.raw();
  let form = $state();
  let logical = $state('');
  let note = $state('');
  let command = $state('');
  let fault = $state('');
  let busy = $state(false);
  let files = $state([]);
  let progress = $state.raw();
  let upload; // aborts the request

  const fileFlags = $derived(files.map((chosen) => ` --file ${quote(`${chosen.name}=${chosen.file.name}`)}`).join(''));

  export async function ask(workflow, run) {
    [name, old, schema, logical, note, fault] = [workflow, run, undefined, '', '', ''];
    files = [];
    describe();
    try {
      schema = (await client.exact(`workflows/${encodeURIComponent(workflow)}`)).definition.params ?? {};
    } catch (f) {
      fault = f.message;
    }
  }

  // The form tells its value only on request.
  function describe() {
    let params = {};
    try {
      params = form?.value() ?? {};
    } catch {
      // The text is not complete.
    }
    const given = Object.keys(params).length
      ? `--params '${JSON.stringify(params).replaceAll("'", String.raw`'\''`)}'`
      : '';
    command = [
      'windrow workflow run',
      name,
      old && `--copy ${brief(old.id)}`,
      logical && `--date ${new Date(logical).toISOString()}`,
      given,
    ]
      .filter(Boolean)
      .join(' ');
  }

  function close() {
    upload?.abort();
    name = '';
  }

  async function start(event) {
    event.preventDefault();
    busy = true;
    fault = '';
    try {
      const date = logical ? new Date(logical) : old ? undefined : new Date(); // as in Airflow 3, whose runs have none otherwise
      const body = {
        params: form?.value(),
        note: note || undefined,
        logical_date: date?.toISOString(),
        rerun_of: old?.id,
      };
      upload = new AbortController();
      const { id } = await client.postWithFiles(`workflows/${encodeURIComponent(name)}/runs`, body, {
        part: 'run',
        files,
        signal: upload.signal,
        onprogress: (now) => (progress = now),
      });
      toasts.show(`Started ${name}`);
      name = '';
      route.go('runs', id, { node: '', view: '' });
    } catch (f) {
      fault = f.message;
    }
    busy = false;
    progress = undefined;
  }
</script>

<Dialog
  open={Boolean(name)}
  title={old ? `Run ${name} again` : `Run ${name}`}
  text={old ? 'This starts a new run with the newest version of the workflow.' : undefined}
  onclose={close}
>
  <form class="dialog-form" onsubmit={start} oninput={describe} onchange={describe}>
    {#if schema?.properties}<Form bind:this={form} {schema} initial={old?.params} />{:else if schema}<p class="soft">
        This workflow has no parameters.
      </p>{:else if !fault}<Skeleton rows={3} />{/if}
    <FilePicker bind:files {progress} />
    <details>
      <summary>Logical date and note</summary>
      <label class="captioned">
        Logical date, in your browser's time zone<input type="datetime-local" step="1" bind:value={logical} />
      </label>
      <label class="captioned">Note<textarea rows="2" maxlength="4000" bind:value={note}></textarea></label>
    </details>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
    <Command text={command + fileFlags} />
    <div class="buttons">
      <button type="button" onclick={close}>Cancel</button>
      <button class="main" disabled={busy || !schema}>Run</button>
    </div>
  </form>
</Dialog>

<style>
  label {
    margin-top: var(--gap-3);
  }
</style>
