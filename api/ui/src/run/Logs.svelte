<script>
  import { untrack } from 'svelte';
  import { SvelteMap } from 'svelte/reactivity';
  import Download from '@lucide/svelte/icons/download';
  import { client } from '../base/client.svelte.js';
  import { save } from '../base/files.js';
  import { brief, count, errorText } from '../base/format.js';
  import LogLines from '../base/LogLines.svelte';
  import { lines } from '../base/loglines.js';
  import { route } from '../base/route.svelte.js';
  import State from '../base/State.svelte';
  import { ended } from '../base/states.js';

  // The logs and errors of all steps and items of a run, over the whole width.
  // rows are those of its timeline.
  let { view, rows } = $props();

  const PAGE = 50; // tasks
  const ABREAST = 4; // requests
  const SHOWN = 50_000; // characters of each log
  const EVERY = 2000; // milliseconds between two reads of the logs of running tasks

  let want = $state(PAGE);
  let search = $state('');
  const logs = new SvelteMap(); // {text, final} by the id of the task

  const step = (r) => ({ id: r.task_id, name: r.node, state: r.state, error: r.error });
  const item = (r, { index, task }) => ({ id: task.id, name: `${r.node} ${index}`, call: task.arguments, state: task.state, error: task.error });
  const items = (r) => view.bundles.get(r.node)?.first?.filter((x) => x.task.attempt).map((x) => item(r, x));
  const all = $derived(rows.flatMap((r) => items(r) ?? (r.attempt ? [step(r)] : [])));
  const tasks = $derived(all.slice(0, want));
  const partial = $derived(rows.some((r) => r.runs?.length && view.bundles.get(r.node)?.first?.length !== (view.bundles.get(r.node)?.count ?? -1)));

  async function read(task, signal) {
    const path = `tasks/${encodeURIComponent(task.id)}`;
    try {
      const log = await (await client.fetch(`${path}/logs`, { signal })).text();
      const error = task.error && (task.error.trace ?? (await client.get(path, {}, signal)).error?.trace ?? errorText(task.error));
      const text = [log.length > SHOWN && '…', log.slice(-SHOWN).trimEnd(), error && !log.includes(error.trim()) && error].filter(Boolean).join('\n');
      logs.set(task.id, { text, final: ended(task.state) });
    } catch (f) {
      if (!signal.aborted) logs.set(task.id, { text: f.message });
    }
  }

  $effect(() => {
    const list = tasks;
    const abort = new AbortController();
    let timer;
    async function load() {
      const left = list.filter((t) => !logs.get(t.id)?.final);
      if (!left.length) return;
      const next = async () => {
        while (left.length && !abort.signal.aborted) await read(left.shift(), abort.signal);
      };
      await Promise.all(Array.from({ length: ABREAST }, next));
      if (!abort.signal.aborted) timer = setTimeout(load, EVERY);
    }
    untrack(load);
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  });

  const has = (text) => text?.toLowerCase().includes(search.toLowerCase());
  const linesOf = (t) => lines(logs.get(t.id)?.text ?? '').filter((l) => has(l.text) || has(t.name) || has(t.call));
  const shown = $derived(tasks.map((t) => ({ ...t, lines: linesOf(t) })).filter((t) => !search || t.lines.length));
  const download = () => save(`run-${brief(view.run.id)}.log`, new Blob(tasks.map((t) => `==> ${t.name} ${t.call ?? ''}\n${logs.get(t.id)?.text ?? ''}\n\n`)));
</script>

<div class="tools">
  <input type="search" aria-label="Search the logs" placeholder="Search the logs" bind:value={search} spellcheck="false" autocomplete="off" />
  <button onclick={download} disabled={!tasks.length}><Download />Download</button>
</div>
<section aria-label="Logs">
  {#each shown as t (t.id)}
    <h2><State state={t.state} /><a class="quiet cut" href={route.href('tasks', t.id)}>{t.name}{#if t.call}<span>{t.call}</span>{/if}</a></h2>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    {#if t.lines.length}<pre tabindex="0" role="log" aria-label="Log of {t.name}"><LogLines lines={t.lines} /></pre>{/if}
  {:else}
    <p class="soft">{search ? `No line contains “${search}”.` : 'No task of this run has started.'}</p>
  {/each}
</section>
{#if all.length > want}<p><button onclick={() => (want += 4 * PAGE)}>Show more</button> <span class="soft">{count(want)} of {count(all.length)} tasks</span></p>{/if}
{#if partial}<p class="soft">For all items, iterations and child runs, use <code>windrow run logs {brief(view.run.id)}</code>.</p>{/if}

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
