<script>
  /** @import { Module } from '../base/api.js' */
  import { many } from '../base/format.js';
  import Notice from '../base/Notice.svelte';
  import { route } from '../base/route.svelte.js';

  // The broken files of a module with DAG files, and the workflows that keep their last good version.
  /** @type {{module: Module, open?: boolean}} */
  let { module, open = false } = $props();

  const errors = $derived(module.import_errors ?? []);
</script>

{#if errors.length}
  <Notice tone="failure" summary="{many(errors.length, 'import error')} in module {module.name}" {open}>
    <ul>
      {#each errors as e, i (i)}
        <li>
          <p>
            <b class="mono">{e.file}{e.line ? `:${e.line}` : ''}</b>
            {e.workflow ? `${e.workflow}: ` : ''}{e.message}
          </p>
          {#if e.kept?.length}
            <p>
              The last good version still runs: {#each e.kept as name (name)}<a href={route.href('workflows', name)}>
                  {name}
                </a>{' '}{/each}
            </p>
          {/if}
          {#if e.trace}<details>
              <summary>Traceback</summary>
              <pre>{e.trace}</pre>
            </details>{/if}
        </li>
      {/each}
    </ul>
  </Notice>
{/if}

<style>
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
    color: var(--ink);
  }
  li {
    margin-top: var(--gap-3);
  }
  p {
    white-space: pre-wrap;
  }
</style>
