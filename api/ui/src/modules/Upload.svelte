<script>
  /** @import { Module, PathOf } from '../base/api.js' */
  import File from '@lucide/svelte/icons/file-code';
  import UploadIcon from '@lucide/svelte/icons/upload';
  import { client } from '../base/client.svelte.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import { bytes, many } from '../base/format.js';
  import { toasts } from '../base/toasts.svelte.js';
  import { nameOf, pack } from './pack.js';

  // Uploads a module. The file can be dropped anywhere on the page.
  let { ondone } = $props();

  let open = $state(false);
  let over = $state(false); // a file is above the page
  let file = $state.raw();
  let packed = $state.raw();
  let name = $state('');
  /** @type {Module} */
  let known = $state.raw(); // the module that gets a new version
  let fault = $state('');
  let busy = $state(false);

  export function ask(of = '') {
    [open, file, packed, name, known, fault] = [true, undefined, undefined, of, undefined, ''];
    look();
  }

  async function choose(chosen) {
    if (!chosen) return;
    [open, file, packed, fault] = [true, chosen, undefined, ''];
    name ||= nameOf(chosen);
    try {
      packed = await pack(chosen);
    } catch (f) {
      fault = f.message;
    }
    look();
  }

  async function look() {
    const of = name;
    const found = of && (await client.all('modules').catch(() => undefined))?.find((m) => m.name === of);
    if (of === name) known = found || undefined;
  }

  async function upload(event) {
    event.preventDefault();
    busy = true;
    fault = '';
    try {
      /** @type {PathOf<'modules'>} */
      const path = `modules/${encodeURIComponent(name)}`;
      const m = await (
        await client.fetch(path, { method: 'PUT', headers: { 'Content-Type': packed.type }, body: packed.body })
      ).json();
      const version = known?.version;
      const fresh = m.version !== version;
      const undo = async () => {
        await (version
          ? client.post(`${path}/rollback`, { version })
          : client.fetch(path, { method: 'DELETE', query: { version: m.version } }));
        ondone();
      };
      toasts.show(
        fresh
          ? `Uploaded ${name}, version ${m.version}, with ${many(m.tasks.length, 'task')}`
          : `${name} has not changed`,
        { undo: fresh ? undo : undefined },
      );
      open = false;
      ondone(name);
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }

  const carries = (event) => event.dataTransfer?.types.includes('Files');
  function drag(event) {
    if (!carries(event)) return;
    event.preventDefault();
    over = true;
  }
  function drop(event) {
    if (!carries(event)) return;
    event.preventDefault();
    over = false;
    if (!open) name = '';
    choose(event.dataTransfer.files[0]);
  }
</script>

<svelte:window ondragover={drag} ondragleave={(e) => e.relatedTarget || (over = false)} ondrop={drop} />

{#if over}<div class="over" aria-hidden="true"><UploadIcon size={28} />Drop the file to upload it</div>{/if}

<Dialog
  {open}
  title={known ? `Upload a new version of ${name}` : 'Upload a module'}
  text="A module contains tasks. It can also contain workflows and schedules."
  onclose={() => (open = false)}
>
  <form class="dialog-form" onsubmit={upload}>
    <label class="captioned file">
      {#if file}<File size={20} /><b class="cut">{file.name}</b><span class="soft">
          {bytes(file.size)}
        </span>{:else}<UploadIcon size={20} /><b>Choose or drop a file</b><span class="soft">
          .py, .js or .wasm
        </span>{/if}
      <input
        class="unseen"
        type="file"
        aria-label="File"
        accept=".wasm,.py,.js,.mjs"
        onchange={(e) => choose(e.currentTarget.files[0])}
      />
    </label>
    <label class="captioned">
      Module<input
        bind:value={name}
        oninput={look}
        required
        pattern="[A-Za-z_][A-Za-z0-9_\-]*"
        spellcheck="false"
        autocapitalize="off"
        autocomplete="off"
      />
    </label>
    {#if packed}<p class="soft">
        {packed.language}. {known
          ? "This file replaces the module's code, workflows and schedules. Waiting tasks keep their version."
          : 'This creates a new module.'}
      </p>{/if}
    {#if fault}<pre class="fault" role="alert">{fault}</pre>{/if}
    <Command text="windrow push {file?.name ?? 'FILE'}{file && name !== nameOf(file) ? ` --name ${name}` : ''}" />
    <div class="buttons">
      <button type="button" onclick={() => (open = false)}>Cancel</button>
      <button class="main" disabled={busy || !packed}>{busy ? 'Uploading …' : 'Upload'}</button>
    </div>
  </form>
</Dialog>

<style>
  label input {
    font-weight: 400;
  }
  .file {
    display: flex;
    align-items: center;
    gap: var(--gap-3);
    min-height: 72px;
    padding: 0 var(--gap-4);
    border: 1px dashed var(--line-strong);
    border-radius: var(--round-card);
    background: var(--sunken);
    cursor: pointer;
  }
  .file:hover,
  .file:focus-within {
    border-color: var(--accent);
  }
  .file b {
    flex: 1;
    font-weight: 500;
  }
  .file span {
    font-weight: 400;
  }
  .over {
    position: fixed;
    inset: var(--gap-3);
    z-index: 70;
    display: grid;
    place-content: center;
    justify-items: center;
    gap: var(--gap-3);
    border: 2px dashed var(--accent);
    border-radius: var(--round-card);
    font-size: var(--title);
    color: var(--accent);
    background: color-mix(in srgb, var(--surface) 88%, transparent);
    pointer-events: none;
  }
  pre {
    max-height: 200px;
  }
</style>
