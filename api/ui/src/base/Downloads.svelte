<script>
  import Download from '@lucide/svelte/icons/download';
  import { SvelteMap } from 'svelte/reactivity';
  import { client } from './client.svelte.js';
  import { bytes } from './format.js';
  import { toasts } from './toasts.svelte.js';

  // A list of files to download. Each has a name, the path and the query of its request, and a size if that is known.
  let { title, files, children = undefined } = $props();

  const loaded = new SvelteMap(); // bytes by name, while a download runs

  async function download({ name, path, query }) {
    loaded.set(name, 0);
    try {
      await client.download(name.split('/').pop(), path, query, (size) => loaded.set(name, size));
    } catch (fault) {
      toasts.fail(fault);
    }
    loaded.delete(name);
  }

  const sizeOf = (file) =>
    [loaded.get(file.name), file.size]
      .filter((size) => size !== undefined)
      .map((size) => bytes(size))
      .join(' of ');
</script>

{#if files.length}
  <section aria-label={title}>
    <h3>{title}</h3>
    <ul>
      {#each files as file}
        <li>
          <button
            class="plain icon small"
            aria-label="Download {file.name}"
            disabled={loaded.has(file.name)}
            onclick={() => download(file)}
          >
            <Download size={14} />
          </button>
          <span class="mono">{file.name}</span>
          <span class="soft">{sizeOf(file)}</span>
        </li>
      {/each}
    </ul>
    {@render children?.()}
  </section>
{/if}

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
