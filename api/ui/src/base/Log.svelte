<script>
  import { tick } from 'svelte';
  import Download from '@lucide/svelte/icons/download';
  import Wrap from '@lucide/svelte/icons/wrap-text';
  import { client } from './client.svelte.js';
  import { save } from './files.js';
  import { follow as followTask } from './follow.js';
  import LogLines from './LogLines.svelte';
  import { contains, KEPT, shortened } from './loglines.js';

  // The log of a task, with a search. It is followed while the task runs.
  let { id, live, attempts = 1, unit = 'Attempt', onprogress } = $props();
  const noun = $derived(unit.toLowerCase()); // the waits of a durable function divide its log into parts

  // A browser is slow with a longer text. The API returns the whole log.
  const SHOWN = 200_000;
  const first = $derived(Math.max(1, attempts - KEPT + 1));

  let text = $state(); // undefined until it is read
  let fault = $state('');
  let follow = $state(true);
  let wrap = $state(false);
  let search = $state('');
  let attempt = $state(''); // selected attempt; empty for all
  let box = $state();

  const older = $derived(first > 1 && !attempt ? `Only the last ${KEPT} ${noun}s are kept.` : '');

  // The log of a finished task is read once. Otherwise it is followed, until
  // the task ends.
  $effect(() => {
    const abort = new AbortController();
    if (live && follow && !attempt) watch(abort.signal);
    else read(attempt, abort.signal);
    return () => abort.abort();
  });

  async function read(attempt, signal) {
    try {
      const answer = await client.fetch(`tasks/${encodeURIComponent(id)}/logs`, { query: { attempt }, signal });
      const got = await answer.text();
      if (!signal.aborted) await show(got);
    } catch (f) {
      if (!signal.aborted) fault = f.message;
    }
  }

  async function watch(signal) {
    let got = '';
    await followTask(id, signal, {
      text: (piece) => show((got += piece)),
      progress: onprogress,
      lost: (message) => (fault = message),
    });
  }

  async function show(got) {
    const low = !box || box.scrollHeight - box.scrollTop - box.clientHeight < 24;
    text = got;
    fault = '';
    await tick();
    if (low && box && follow) box.scrollTop = box.scrollHeight;
  }

  async function download() {
    try {
      const log = await (await client.fetch(`tasks/${encodeURIComponent(id)}/logs`, { query: { attempt } })).blob();
      save(`${id}${attempt && `-attempt-${attempt}`}.log`, new Blob([older && `INCOMPLETE: ${older}\n`, log]));
    } catch (f) {
      fault = f.message;
    }
  }
</script>

<section aria-label="Log">
  <header>
    <h3>Log</h3>
    {#if attempts > 1}
      <select class="small" aria-label={unit} bind:value={attempt}>
        <option value="">{first > 1 ? `Last ${KEPT} ${noun}s` : `All ${noun}s`}</option>
        {#each { length: attempts - first + 1 }, i (i)}<option value={String(first + i)}>
            {unit}
            {first + i}
          </option>{/each}
      </select>
    {/if}
    {#if text}
      <input class="small" type="search" aria-label="Search the log" placeholder="Search" bind:value={search} />
      {#if live && !attempt}<label class="small"><input type="checkbox" bind:checked={follow} />Follow</label>{/if}
      <button
        class="plain icon small"
        aria-label="Wrap lines"
        aria-pressed={wrap}
        title="Wrap lines"
        onclick={() => (wrap = !wrap)}
      >
        <Wrap />
      </button>
      <button class="plain icon small" aria-label="Download the log" title="Download" onclick={download}>
        <Download />
      </button>
    {/if}
  </header>
  {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
  {#if text}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <pre bind:this={box} class:wrap tabindex="0" role="log" aria-label="Log, as text"><LogLines
        {text}
        {search}
        most={SHOWN}
      /></pre>
    {#if !contains(text, search)}<p class="soft small">
        No line{attempt && ` of ${noun} ${attempt}`} contains “{search}”. {older}
      </p>{/if}
    {#if shortened(text)}<p class="soft small">The log is over the size limit, so part of it may be missing.</p>{/if}
    {#if live && (attempt || !follow)}<p class="soft small">New lines are not being loaded.</p>{/if}
  {:else if attempt && !fault}
    <p class="soft">This {noun} has no log output.</p>
  {:else if !fault && (live || text === '')}
    <p class="soft">
      {first > 1
        ? 'These attempts have no log output. Older attempts are no longer stored.'
        : live
          ? 'No log output yet.'
          : 'This task has no log output.'}
    </p>
  {/if}
</section>

<style>
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--gap-1);
    min-height: 32px;
  }
  h3 {
    flex: 1;
    font-weight: 600;
    color: var(--ink);
  }
  header input[type='search'] {
    width: 120px;
  }
  header input[type='search'],
  select {
    min-height: 26px;
    padding: 0 var(--gap-2);
  }
  label {
    display: flex;
    align-items: center;
    gap: 5px;
    margin-inline: var(--gap-1);
  }
  [aria-pressed='true'] {
    color: var(--ink);
    background: var(--hover);
  }
  pre {
    max-height: 420px;
    white-space: pre;
    overflow-wrap: normal;
  }
  .wrap {
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
</style>
