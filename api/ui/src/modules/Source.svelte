<script>
  import { client } from '../base/client.svelte.js';
  import Copy from '../base/Copy.svelte';
  import { count } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { linesOf, locate, unpack } from './source.js';

  // The files of a module's version, or of its current one. It opens at the task
  // or workflow with the name find.
  let { name, version = undefined, find } = $props();

  const SHOWN = 5000; // lines

  async function read(name, version) {
    const module = await client.get(`modules/${encodeURIComponent(name)}`, { version });
    if (module.kind !== 'script') throw new Error(`${name} was uploaded as WebAssembly, without its source.`);
    const files = await unpack((await client.fetch(`blobs/${module.digest}`)).body);
    return { version: module.version, files };
  }

  const wanted = $derived(version);
  const source = $derived(read(name, wanted));
  const choose = (event) => route.go(route.section, route.id, { file: event.target.value }, true);
  const first = (files) =>
    files.find((f) => /(^|\/)tasks\.(py|js)$/.test(f.path)) ?? files.find((f) => /\.(py|js)$/.test(f.path)) ?? files[0];
  const reveal = (line) => {
    const box = line.closest('pre');
    box.scrollTop = line.offsetTop - box.clientHeight / 4;
  };
</script>

{#await source}
  <Skeleton rows={12} />
{:then { version, files }}
  {@const found = find && locate(files, find)}
  {@const file = files.find((f) => f.path === (route.query.file ?? found?.path)) ?? first(files)}
  {#if file}
    {@const lines = linesOf(file)}
    <div class="bar">
      <select aria-label="File" value={file.path} onchange={choose}>
        {#each files as f (f.path)}<option>{f.path}</option>{/each}
      </select>
      <span class="soft">Version {version}</span>
      <Copy text={file.text} label="Copy the file" />
    </div>
    {#key file.path}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <pre tabindex="0" role="region" aria-label="Source">{#each lines.slice(0, SHOWN) as parts, i (i)}{@const here =
            file.path === found?.path && i + 1 === found.line}<span class="line" class:here {@attach here && reveal}
            >{#each parts as p, n (n)}<span class={p.kind}>{p.text}</span>{/each}{'\n'}</span
          >{/each}</pre>
    {/key}
    {#if lines.length > SHOWN}<p class="soft">
        Showing the first {count(SHOWN)} of {count(lines.length)} lines.
      </p>{/if}
  {:else}
    <p class="soft">This version has no text files.</p>
  {/if}
{:catch fault}
  <p class="fault" role="alert">{fault.message}</p>
{/await}

<style>
  .bar {
    display: flex;
    align-items: center;
    gap: var(--gap-3);
    white-space: nowrap;
  }
  select {
    min-width: 0;
  }
  .bar span {
    flex: 1;
  }
  pre {
    position: relative;
    max-height: max(320px, calc(100dvh - 330px));
    padding-inline: 0;
    white-space: pre;
    counter-reset: line;
  }
  .line {
    display: block;
  }
  .line::before {
    display: inline-block;
    width: 5ch;
    margin-right: 2ch;
    text-align: right;
    color: var(--faint);
    content: counter(line);
    counter-increment: line;
  }
  .here {
    background: var(--selected);
  }
  .comment {
    color: var(--faint);
  }
  .string {
    color: var(--success);
  }
  .keyword {
    color: var(--asks);
  }
</style>
