<script>
  import Remove from '@lucide/svelte/icons/x';
  import { bytes } from './format.js';

  // Chooses the files of a call or a run, as a list of {name, file}. progress is {loaded, total} during the upload.
  let { files = $bindable(), progress = undefined } = $props();

  function add({ currentTarget: input }) {
    files = [...files, ...Array.from(input.files, (file) => ({ name: file.name, file }))];
    input.value = '';
  }
</script>

<label class="captioned">Files<input type="file" multiple onchange={add} /></label>
{#each files as chosen (chosen.file)}
  <div>
    <input class="mono" aria-label="Name for {chosen.file.name}" bind:value={chosen.name} required spellcheck="false" />
    <span class="soft">{bytes(chosen.file.size)}</span>
    <button
      type="button"
      class="plain icon small"
      aria-label="Remove {chosen.file.name}"
      onclick={() => (files = files.filter((other) => other !== chosen))}
    >
      <Remove size={14} />
    </button>
  </div>
{/each}
{#if progress}
  <div>
    <progress max={progress.total} value={progress.loaded} aria-label="Upload"></progress>
    <span class="soft">{bytes(progress.loaded)} of {bytes(progress.total)}</span>
  </div>
{/if}

<style>
  div {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
  }
  div > :first-child {
    flex: 1;
    min-width: 0;
    accent-color: var(--accent);
  }
  [type='file'] {
    height: auto;
    padding: var(--gap-2);
    color: transparent; /* hides "No file chosen": the list below shows them */
  }
</style>
