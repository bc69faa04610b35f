<script>
  import Copy from './Copy.svelte';
  import { fileOf } from './files.js';
  import Json from './Json.svelte';

  // A JSON value whose parts can be folded, or a text. name is that of the
  // files in the value.
  let { label, value = undefined, text = undefined, name = label.toLowerCase(), open = true, wrap = true } = $props();

  // Number of characters that are shown at first, because a value can have 64
  // MiB.
  const SHOWN = 20_000;
  let all = $state(false);

  const whole = $derived(text ?? JSON.stringify(value, null, 2) ?? '');
  const short = () => whole.length <= SHOWN || JSON.stringify(value, (_, v) => (fileOf(v) ? '' : v)).length <= SHOWN;
  const folds = $derived(
    text === undefined && value !== null && (typeof value === 'object' ? short() : Boolean(fileOf(value))),
  );
  const shown = $derived(all ? whole : whole.slice(0, SHOWN));
</script>

<section aria-label={label}>
  <span class="copy"><Copy text={whole} label="Copy {label}" /></span>
  <details {open}>
    <summary><h3>{label}</h3></summary>
    {#if folds}
      <div class="json" role="group" aria-label="{label}, as JSON"><Json {value} stem={name} /></div>
    {:else}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <pre class:lines={!wrap} tabindex="0" role="region" aria-label="{label}, as text">{shown}</pre>
      {#if shown.length < whole.length}
        <button class="small" onclick={() => (all = true)}>
          Show all {whole.length.toLocaleString('en-US')} characters
        </button>
      {/if}
    {/if}
  </details>
</section>

<style>
  section {
    position: relative;
    min-width: 0;
  }
  .copy {
    position: absolute;
    top: 1px;
    right: 0;
  }
  summary {
    display: flex;
    align-items: center;
    gap: 4px;
    min-height: 28px;
    cursor: pointer;
    list-style: none;
  }
  summary::before {
    content: '';
    flex: none;
    width: 5px;
    height: 5px;
    margin: 0 6px 0 2px;
    border: solid var(--soft);
    border-width: 0 1.5px 1.5px 0;
    transform: rotate(-45deg);
    transition: transform 80ms;
  }
  details[open] > summary::before {
    transform: rotate(45deg);
  }
  h3 {
    flex: 1;
    font-weight: 600;
    color: var(--ink);
  }
  .json,
  pre {
    max-height: 360px;
  }
  .lines {
    white-space: pre;
  }
  .json {
    padding: var(--gap-2) var(--gap-3);
    overflow: auto;
    border-radius: var(--round);
    border: 1px solid var(--line-soft);
    background: var(--sunken);
    font: var(--small) / 19px var(--mono);
  }
</style>
