<script>
  import Dialog from '../base/Dialog.svelte';
  import { route } from '../base/route.svelte.js';
  import { PLACES } from '../places.js';

  // Keyboard shortcuts. G and the letter of a place opens the place.
  let { onsearch } = $props();

  // Time in milliseconds for the second key.
  const SECOND = 1200;
  let help = $state(false);
  let after = 0;

  function press(event) {
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k') {
      event.preventDefault();
      onsearch();
      return;
    }
    const typing = event.target.closest?.('input,textarea,select,[contenteditable],[role=dialog],[role=menu]');
    if (typing || event.ctrlKey || event.metaKey || event.altKey) return;
    const place = Date.now() - after < SECOND && PLACES.find((p) => p.key === event.key);
    after = event.key === 'g' ? Date.now() : 0;
    if (place) route.go(place.name);
    else if (event.key === '/') onsearch();
    else if (event.key === '?') help = true;
    else return;
    event.preventDefault();
  }

  const rows = [
    ['/', 'Search'],
    ['Ctrl K', 'Search and commands'],
    ['Esc', 'Close the details or a dialog'],
    ['↑ ↓ Enter', 'Move in a list and open'],
    ...PLACES.map((p) => [`G ${p.key.toUpperCase()}`, p.title]),
  ];
</script>

<svelte:window onkeydown={press} />

<Dialog open={help} title="Keyboard shortcuts" onclose={() => (help = false)}>
  <dl class="facts">
    {#each rows as [keys, text] (keys)}<dt><kbd>{keys}</kbd></dt>
      <dd>{text}</dd>{/each}
  </dl>
</Dialog>

<style>
  kbd {
    font: inherit;
    font-weight: 500;
    color: var(--ink);
  }
</style>
