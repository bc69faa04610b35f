<script>
  import { lines } from './loglines.js';

  // The lines of a log, coloured by their level. Parents give it a pre element.
  let { text, search, most } = $props();
</script>

{#each lines(text, search, most) as l (l.number)}<span class={l.level}>{l.text}{'\n'}</span>{/each}

<style>
  .error {
    color: var(--failure);
  }
  .warning {
    color: var(--retry);
  }
  .debug {
    color: var(--faint);
  }
</style>
