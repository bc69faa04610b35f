<script>
  /** @import { Run } from '../base/api.js' */
  import { client } from '../base/client.svelte.js';
  import Downloads from '../base/Downloads.svelte';
  import { count } from '../base/format.js';

  // The files with which a workflow run was started, and those that its steps share.
  /** @type {{run: Run}} */
  let { run } = $props();

  const SHOWN = 200;
  const path = $derived(/** @type {const} */ (`runs/${encodeURIComponent(run.id)}`));
  const finished = $derived(run.finished_at ?? run.unfinished_nodes);
  const list = $derived.by(() => {
    void finished; // load the list again when a step or the run ends
    return client.get(`${path}/files`);
  });
  const downloadOf = (file) => ({ name: file.path, size: file.size, path: `${path}/file`, query: { path: file.path } });
</script>

{#await list then { files }}
  <Downloads title="Files" files={files.slice(0, SHOWN).map(downloadOf)}>
    {#if files.length > SHOWN}
      <p class="soft">To list all {count(files.length)} files, use <code>windrow run files</code>.</p>
    {/if}
  </Downloads>
{:catch fault}
  <p class="fault" role="alert">{fault.message}</p>
{/await}
