<script>
  import { untrack } from 'svelte';
  import Download from '@lucide/svelte/icons/download';
  import Scroll from '@lucide/svelte/icons/scroll-text';
  import { client } from '../base/client.svelte.js';
  import Empty from '../base/Empty.svelte';
  import { count } from '../base/format.js';
  import More from '../base/More.svelte';
  import { Pages } from '../base/pages.svelte.js';
  import { route } from '../base/route.svelte.js';
  import Skeleton from '../base/Skeleton.svelte';
  import Time from '../base/Time.svelte';
  import { times } from '../base/times.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';
  import { deed, recordsOf } from './audit.js';

  // Who changed what, when and from where, and which requests were refused.
  const PAUSE = 200; // delay in milliseconds after a key, before the log is read
  const EVERY = 15_000;

  const log = new Pages('audit');
  const q = $derived(route.query.q ?? '');
  const entries = $derived(log.items.map((r) => ({ number: r.number, ...r.entry })));

  $effect(() => {
    const query = { ...times.query, q };
    client.token;
    untrack(() => log.show(query));
    const timer = setInterval(log.touch, EVERY);
    return () => {
      clearInterval(timer);
      log.stop();
    };
  });

  let timer;
  function typed(event) {
    const text = event.target.value.trim();
    clearTimeout(timer);
    timer = setTimeout(() => route.go('settings', 'audit', { q: text }, true), PAUSE);
  }

  let exported = $state(-1); // number of exported entries, or -1
  async function download() {
    const lines = [];
    exported = 0;
    try {
      for (let cursor, first = true; first || cursor; first = false) {
        const text = await (await client.fetch('audit', { query: { ...times.query, q, limit: 1000, cursor } })).text();
        lines.push(...recordsOf(text));
        exported = lines.length;
        cursor = JSON.parse(text).next_cursor;
      }
      const link = document.createElement('a');
      link.href = URL.createObjectURL(new Blob([lines.map((l) => `${l}\n`).join('')]));
      link.download = 'audit.ndjson';
      link.click();
      URL.revokeObjectURL(link.href);
      toasts.show(`Exported ${count(lines.length)} entries`);
    } catch (f) {
      toasts.fail(f);
    }
    exported = -1;
  }

  const who = (e) =>
    [e.token || e.user || 'anonymous', e.token && e.user !== e.token && e.user].filter(Boolean).join(' as ');
</script>

<form role="search" aria-label="Search the audit log" onsubmit={(e) => e.preventDefault()}>
  <input
    type="search"
    aria-label="Search the audit log"
    placeholder="Token, address or path"
    value={q}
    oninput={typed}
    spellcheck="false"
    autocomplete="off"
  />
  <button type="button" disabled={exported >= 0 || !entries.length} onclick={download}>
    <Download />{exported >= 0 ? `Exporting ${count(exported)} …` : 'Export'}
  </button>
</form>
{#if log.fault}<p class="fault" role="alert">{log.fault}</p>{/if}
{#if entries.length || log.more || log.rest}
  <table class="cards">
    <thead><tr><th>What</th><th>Who</th><th>From</th><th>Namespace</th><th>Result</th><th>When</th></tr></thead>
    <tbody>
      {#each entries as e (e.number)}
        <tr>
          <td class="what">
            <b class="cut" title="{e.method} {e.path}">{deed(e)}</b>
            {#if e.detail || e.count}<p class="soft small cut" title={e.detail}>
                {[e.detail, e.count && `${count(e.count)} more like this`].filter(Boolean).join(', ')}
              </p>{/if}
          </td>
          <td data-label="Who">{who(e)}</td>
          <td class="soft" data-label="From">{e.from}</td>
          <td class="soft" data-label="Namespace">{e.namespace || 'all'}</td>
          <td class="soft" class:fault={e.status >= 400} data-label="Result" title={String(e.status)}>
            {e.status >= 400 ? `Rejected: ${(e.code || String(e.status)).replaceAll('_', ' ')}` : 'Done'}
          </td>
          <td class="soft" data-label="When"><Time at={e.at} /></td>
        </tr>
      {/each}
    </tbody>
  </table>
  <More list={log} />
{:else if log.loading && !log.fault}
  <Skeleton rows={10} />
{:else if !log.fault}
  <Empty
    icon={Scroll}
    title={q ? 'No entries match' : 'No entries in this time range'}
    text={q
      ? 'No entry in this time range contains this text.'
      : 'With --auth token, the cluster records every change and every rejected request.'}
  />
{/if}

<style>
  form {
    display: flex;
    flex-wrap: wrap;
    justify-content: space-between;
    gap: var(--gap-2);
  }
  input {
    width: min(300px, 100%);
  }
  .what {
    width: 40%;
    max-width: 0;
  }
  b {
    display: block;
    font-weight: 500;
  }
  @media (max-width: 720px) {
    .what {
      width: auto;
      max-width: none;
    }
  }
</style>
