<script>
  import Download from '@lucide/svelte/icons/download';
  import { fileOf, save } from './files.js';
  import { bytes } from './format.js';
  import Self from './Json.svelte';

  // One value of a JSON tree. Objects and arrays can be folded. A file in base64
  // becomes a button, and is called like its member or else like stem.
  let { value, name = undefined, stem, depth = 0 } = $props();

  // Larger objects and arrays are folded at first.
  const LARGE = 40;

  const list = $derived(Array.isArray(value));
  const raw = $derived(JSON.isRawJSON?.(value) ? value.rawJSON : undefined);
  const tree = $derived(value !== null && typeof value === 'object' && raw === undefined);
  const entries = $derived(tree ? Object.entries(value) : []);
  const kind = $derived(value === null ? 'null' : raw === undefined ? typeof value : 'number');
  const file = $derived(fileOf(value));
  const fileName = $derived(file && `${Number.isNaN(Number(name ?? 0)) ? name : stem}.${file.extension}`);
  const download = () => save(fileName, new Blob([Uint8Array.from(file.content, (c) => c.charCodeAt(0))]));
</script>

{#snippet label()}{#if name !== undefined}<span class="name">{name}</span>:{' '}{/if}{/snippet}

{#if tree && entries.length}
  <details open={depth < 3 && entries.length <= LARGE}>
    <summary>{@render label()}<span class="size">{list ? `[${entries.length}]` : `{${entries.length}}`}</span></summary>
    <div class="members">
      {#each entries as [key, member] (key)}<Self value={member} name={key} {stem} depth={depth + 1} />{/each}
    </div>
  </details>
{:else if file}
  <div>
    {@render label()}<button class="small" onclick={download}><Download size={14} />{fileName}</button>
    <span class="size">{bytes(file.content.length)}</span>
  </div>
{:else}
  <div>{@render label()}<span class={kind}>{tree ? (list ? '[]' : '{}') : (raw ?? JSON.stringify(value))}</span></div>
{/if}

<style>
  summary {
    cursor: pointer;
  }
  summary::marker {
    color: var(--faint);
  }
  .members {
    padding-left: 16px;
  }
  div {
    overflow-wrap: anywhere;
  }
  .name {
    color: var(--soft);
  }
  .size {
    color: var(--faint);
  }
  .string {
    color: var(--success);
  }
  .number {
    color: var(--running);
  }
  .boolean,
  .null {
    color: var(--asks);
  }
</style>
