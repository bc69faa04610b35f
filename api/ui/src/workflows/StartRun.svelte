<script>
  /** @import { Run } from '../base/api.js' */
  import { client } from '../base/client.svelte.js';
  import { timezoneOf } from '../base/cron.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import FilePicker from '../base/FilePicker.svelte';
  import Form from '../base/Form.svelte';
  import { brief } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import { quote } from '../base/shell.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { toasts } from '../base/toasts.svelte.js';
  import { readTime } from '../base/zones.js';

  // Starts a run of a workflow, with a form for its parameters. It can begin with
  // the parameters and dates of an earlier run.
  let name = $state('');
  /** @type {Run & {params?: Record<string, unknown>}} */
  let old = $state.raw();
  let schema = $state.raw();
  let form = $state();
  let logical = $state('');
  let zone = $state('UTC'); // of the workflow's schedule, in which the dates of its runs are shown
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
      const { definition } = await client.exact(`workflows/${encodeURIComponent(workflow)}`);
      schema = definition.params ?? {};
      zone = timezoneOf(definition.schedule) || 'UTC';
    } catch (f) {
      fault = f.message;
    }
  }

  const initial = $derived(old && (old.params ?? {}));
  const hasParams = $derived(schema && Object.keys({ ...schema.properties, ...initial }).length > 0);

  // Returns undefined if the server should copy the parameters of the earlier run.
  function readParams() {
    const params = form?.value();
    if (!old || !params) return params;
    if (params === initial) return undefined;
    if (!Object.keys(params).length) throw new Error("To run without any parameters, use Run on the workflow's page.");
    return params;
  }

  function readDate() {
    if (logical) return readTime(logical, zone);
    return old ? undefined : new Date().toISOString(); // as in Airflow 3, whose runs have none otherwise
  }

  function describe() {
    const words = ['windrow workflow run', name];
    if (old) words.push(`--copy ${brief(old.id)}`);
    try {
      if (logical) words.push(`--date ${readDate()}`);
      const params = readParams() ?? {};
      if (Object.keys(params).length) words.push(`--params ${quote(JSON.stringify(params))}`);
    } catch {
      // The user is still typing.
    }
    command = words.join(' ');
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
      const body = { params: readParams(), note: note || undefined, logical_date: readDate(), again: old?.id };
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
    {#if hasParams}<Form bind:this={form} {schema} {initial} label="Parameters" />{:else if schema}<p class="soft">
        This workflow has no parameters.
      </p>{:else if !fault}<Skeleton rows={3} />{/if}
    <FilePicker bind:files {progress} />
    <details>
      <summary>Logical date and note</summary>
      <label class="captioned">
        Logical date ({zone})<input type="datetime-local" step="1" bind:value={logical} />
      </label>
      <label class="captioned">Note<textarea rows="2" bind:value={note}></textarea></label>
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
