<script>
  import { Dialog } from 'bits-ui';
  import Glass from '@lucide/svelte/icons/search';
  import State from '../base/State.svelte';
  import { Finder } from './search.svelte.js';

  // The search field of the whole web UI, which is also a list of commands.
  const finder = new Finder();
  const own = $props.id();
  // Delay in milliseconds after a key, before the server is asked.
  const PAUSE = 120;

  let open = $state(false);
  let text = $state('');
  let at = $state(0);
  let timer;

  export function show() {
    text = '';
    at = 0;
    finder.open();
    open = true;
  }

  function input() {
    at = 0;
    clearTimeout(timer);
    timer = setTimeout(() => finder.find(text.trim()), text.trim() ? PAUSE : 0);
  }

  function key(event) {
    const last = finder.results.length - 1;
    if (event.key === 'ArrowDown') at = at >= last ? 0 : at + 1;
    else if (event.key === 'ArrowUp') at = at <= 0 ? last : at - 1;
    else if (event.key === 'Enter' && finder.results[at]) go(finder.results[at]);
    else return;
    event.preventDefault();
    document.getElementById(`${own}-${at}`)?.scrollIntoView({ block: 'nearest' });
  }

  function go(result) {
    open = false;
    location.hash = result.href;
  }
</script>

<Dialog.Root bind:open>
  <Dialog.Portal>
    <Dialog.Overlay class="veil" />
    <Dialog.Content class="palette" aria-label="Search">
      <div class="field">
        <Glass />
        <input
          type="text"
          role="combobox"
          aria-label="Search"
          aria-expanded="true"
          aria-controls="{own}-list"
          aria-activedescendant={finder.results[at] ? `${own}-${at}` : undefined}
          placeholder="Argument, name, ID, label or error"
          spellcheck="false"
          autocomplete="off"
          bind:value={text}
          oninput={input}
          onkeydown={key}
        />
      </div>
      <div class="results" id="{own}-list" role="listbox" aria-label="Results">
        {#each finder.results as r, i (r.href)}
          <!-- svelte-ignore a11y_click_events_have_key_events -->
          <div
            id="{own}-{i}"
            role="option"
            tabindex="-1"
            aria-selected={i === at}
            onclick={() => go(r)}
            onpointermove={() => (at = i)}
          >
            <span class="kind">{r.kind}</span>
            <span class="text" style:overflow-wrap="anywhere">{r.text}</span>
            {#if r.state}<State state={r.state} />{/if}
            {#if r.detail}<span class="detail cut" title={r.detail}>{r.detail}</span>{/if}
          </div>
        {/each}
      </div>
    </Dialog.Content>
  </Dialog.Portal>
</Dialog.Root>

<style>
  :global(.palette) {
    position: fixed;
    top: min(14vh, 140px);
    left: 50%;
    z-index: 41;
    width: min(640px, 100vw - 16px);
    overflow: hidden;
    border-radius: 14px;
    background: var(--raised);
    box-shadow: var(--shadow-high);
    transform: translateX(-50%);
    outline: none;
    animation: appear 100ms;
  }
  .field {
    display: flex;
    align-items: center;
    padding-left: var(--gap-4);
    color: var(--soft);
    border-bottom: 1px solid var(--line);
  }
  input {
    flex: 1;
    min-width: 0;
    height: 52px;
    font-size: var(--title);
    color: var(--ink);
    border: 0;
    background: none;
    outline: none;
  }
  .results {
    max-height: min(420px, 60dvh);
    padding: 6px;
    overflow: auto;
  }
  [role='option'] {
    display: flex;
    align-items: center;
    gap: var(--gap-3);
    min-height: 38px;
    padding: 6px 10px;
    border-radius: var(--round);
    cursor: pointer;
  }
  [aria-selected='true'] {
    background: var(--hover);
  }
  .kind {
    flex: 0 0 68px;
    font-size: var(--small);
    color: var(--soft);
  }
  .text {
    font-weight: 500;
  }
  .detail {
    flex: 1 0 120px;
    text-align: right;
    font-size: var(--small);
    color: var(--soft);
  }
</style>
