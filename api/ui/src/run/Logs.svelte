<script>
  /** @import { Run } from '../base/api.js' */
  import { untrack } from 'svelte';
  import Download from '@lucide/svelte/icons/download';
  import { client } from '../base/client.svelte.js';
  import { save } from '../base/files.js';
  import { brief, count, many } from '../base/format.js';
  import LogLines from '../base/LogLines.svelte';
  import { contains } from '../base/loglines.js';
  import { paced } from '../base/paced.js';
  import { route } from '../base/route.svelte.js';
  import State from '../base/State.svelte';
  import { runEnded } from '../base/states.js';
  import { toasts } from '../base/toasts.svelte.js';
  import { fileOf, RunLogs, SCOPE } from './logs.js';

  // The logs and errors of a run, over the whole width. A search or a download
  // also reads those that are not shown.
  /** @type {{run: Run}} */
  let { run } = $props();

  const PAGE = 50; // tasks
  const SHOWN = 50_000; // characters of each log
  const EVERY = 2000; // milliseconds between two reads of an unfinished run

  let want = $state(PAGE);
  let search = $state('');
  let got = $state.raw();
  let fault = $state('');
  let progress = $state('');
  let saving = $state(false);

  const abort = new AbortController();
  const reader = new RunLogs(client, abort.signal);
  const needed = $derived(search ? Infinity : want);
  const read = (n) =>
    reader.read(run.id, n, (done, of) => (progress = `${count(done)} of ${count(of)}`)).finally(() => (progress = ''));

  const touch = paced(
    async () => {
      try {
        if (!abort.signal.aborted) [got, fault] = [await read(needed), ''];
      } catch (f) {
        fault = f.message;
      }
    },
    () => 0,
  );
  const end = $derived(runEnded(run.state) && run.finished_at);
  $effect(() => {
    void [needed, end]; // the effect depends on these
    untrack(touch);
  });
  $effect(() => {
    const poll = paced(touch); // pauses after a slow read, for which a search does not wait
    const timer = setInterval(() => (fault || !end) && poll(), EVERY);
    return () => {
      clearInterval(timer);
      abort.abort();
    };
  });

  async function download() {
    saving = true;
    try {
      const all = await read(Infinity);
      save(`run-${brief(run.id)}.log`, new Blob(fileOf(all)));
      if (all.gaps.length) toasts.show('The download is incomplete. The first lines of the file explain why.');
    } catch (f) {
      toasts.fail(abort.signal.aborted ? new Error('The download was cancelled because you left the Logs tab.') : f);
    }
    saving = false;
  }

  const ready = $derived(got && (got.whole || got.logs.length >= needed));
  const titled = (t) => contains(`${t.name} ${t.call ?? ''}`, search);
  const matches = $derived((got?.logs ?? []).filter((t) => titled(t) || contains(t.text, search)));
</script>

<div class="tools">
  <input
    type="search"
    aria-label="Search the logs"
    placeholder="Search the logs"
    bind:value={search}
    spellcheck="false"
    autocomplete="off"
  />
  <button onclick={download} disabled={saving || !got?.logs.length}><Download />Download</button>
</div>
{#if fault}
  <p class="fault" role="alert">{fault}</p>
{:else if saving || !ready}
  <p class="soft" role="status">Reading the logs … {progress}</p>
{:else if search}
  <p class="soft" role="status">Found in {count(matches.length)} of {many(got.logs.length, 'task')}. {SCOPE}</p>
{:else if !matches.length}
  <p class="soft">This run has no logs, because none of its tasks has run yet.</p>
{/if}
{#each got?.gaps ?? [] as gap (gap)}<p class="soft">{gap}</p>{/each}
<section aria-label="Logs">
  {#each matches.slice(0, want) as t (t.id)}
    <h2>
      {#if t.state}<State state={t.state} />{/if}
      {#if t.retried}<span class="tag">retried</span>{/if}
      <a class="quiet cut" href={route.href('tasks', t.id)}>
        {t.name}{#if t.call}<span>{t.call}</span>{/if}
      </a>
    </h2>
    {#if t.text}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <pre tabindex="0" role="log" aria-label="Log of {t.name}"><LogLines
          text={t.text}
          search={titled(t) ? '' : search}
          most={SHOWN}
        /></pre>
    {/if}
  {/each}
</section>
{#if ready && (!got.whole || matches.length > want)}
  <p>
    <button onclick={() => (want += 4 * PAGE)}>Show more</button>
    <span class="soft">Showing the first {count(want)} tasks.</span>
  </p>
{/if}

<style>
  .tools {
    display: flex;
    justify-content: space-between;
    gap: var(--gap-2);
  }
  input {
    width: 260px;
    min-width: 0;
  }
  h2 {
    display: flex;
    align-items: center;
    gap: var(--gap-3);
    padding: var(--gap-2) 0;
    font-size: var(--text);
    font-weight: 400;
  }
  a {
    font-weight: 500;
  }
  a span {
    margin-left: var(--gap-2);
    font-weight: 400;
    color: var(--soft);
  }
  pre {
    margin-bottom: var(--gap-2);
    white-space: pre;
  }
</style>
