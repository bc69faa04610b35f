<script>
  // One line of a definition in YAML. Expressions that were compiled from Python or
  // JavaScript can be very long, so they are folded until the user asks for them.
  let { line } = $props();

  const LONG = 120; // characters

  let unfolded = $state(false);

  const [, space, key = '', value] = $derived(/^(\s*(?:- )?)((?:[\w.-]+|"[^"]*"):)?(.*)$/s.exec(line));
  const folded = $derived(!unfolded && value.length > LONG && value.includes('${'));
  const shown = $derived(folded ? value.slice(0, LONG / 2) : value);
</script>

<!-- prettier-ignore -->
<span>{space}<b>{key}</b>{shown}{#if folded}<button class="small" aria-label="Show the whole expression" onclick={() => (unfolded = true)}>…</button>{/if}{'\n'}</span>

<style>
  b {
    font-weight: 500;
    color: var(--running);
  }
  button.small {
    min-height: 16px;
    margin-left: 4px;
    line-height: 14px;
  }
</style>
