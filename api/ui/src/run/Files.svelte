<script>
  import Download from '@lucide/svelte/icons/download';
  import { client } from '../base/client.svelte.js';
  import { bytes, count } from '../base/format.js';
  import { toasts } from '../base/toasts.svelte.js';

  // The files that the nodes of a workflow run share.
  let { run } = $props();

  const SHOWN = 200;
  const path = $derived(`runs/${encodeURIComponent(run.id)}`);
  const finished = $derived(run.finished_at ?? run.unfinished_nodes);
  const list = $derived.by(() => {
    void finished; // load the list again when a step or the run ends
    return client.get(`${path}/files`);
  });
  const download = (file) =>
    client.download(file.path.split('/').pop(), `${path}/file`, { path: file.path }).catch((f) => toasts.fail(f));
</script>

{#await list then { files }}
  {#if files.length}
    <section>
      <h3>Files</h3>
      <ul>
        {#each files.slice(0, SHOWN) as file (file.path)}
          <li>
            <button class="plain icon small" aria-label="Download {file.path}" onclick={() => download(file)}>
              <Download size={14} />
            </button>
            <span class="mono">{file.path}</span>
            <span class="soft">{bytes(file.size)}</span>
          </li>
        {/each}
      </ul>
      {#if files.length > SHOWN}<p class="soft">
          To list all {count(files.length)} files, use <code>windrow run files</code>.
        </p>{/if}
    </section>
  {/if}
{:catch fault}
  <p class="fault" role="alert">{fault.message}</p>
{/await}

<style>
  ul {
    margin: var(--gap-2) 0 0;
    padding: 0;
  }
  li {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
  }
  .mono {
    overflow-wrap: anywhere;
  }
</style>
