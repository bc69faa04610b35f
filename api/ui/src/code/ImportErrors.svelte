<script>
  import { many } from '../base/format.js';
  import { route } from '../base/route.svelte.js';

  // The broken files of a module with DAG files, and the workflows that keep their last good version.
  let { module, open = false } = $props();

  const errors = $derived(module.import_errors ?? []);
</script>

{#if errors.length}
  <details class="t-failure" {open}>
    <summary>{many(errors.length, 'import error')} in module {module.name}</summary>
    <ul>
      {#each errors as e, i (i)}
        <li>
          <p><b class="mono">{e.file}{e.line ? `:${e.line}` : ''}</b> {e.workflow ? `${e.workflow}: ` : ''}{e.message}</p>
          {#if e.kept?.length}
            <p>The last good version still runs: {#each e.kept as name (name)}<a href={route.href('workflows', name)}>{name}</a>{' '}{/each}</p>
          {/if}
          {#if e.trace}<details><summary>Traceback</summary><pre>{e.trace}</pre></details>{/if}
        </li>
      {/each}
    </ul>
  </details>
{/if}

<style>
  .t-failure {
    padding: var(--gap-3) var(--gap-4);
    border-radius: var(--round-card);
    color: var(--tone);
    background: var(--tone-soft);
  }
  summary {
    cursor: pointer;
  }
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
    color: var(--ink);
  }
  li {
    margin-top: var(--gap-3);
  }
  p,
  pre {
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
</style>
