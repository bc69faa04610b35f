<script>
  /** @import { Workflow } from '../base/api.js' */
  import { client } from '../base/client.svelte.js';
  import Copy from '../base/Copy.svelte';
  import { exactly } from '../base/exact.js';
  import { many } from '../base/format.js';
  import { route } from '../base/route.svelte.js';
  import Section from '../base/Section.svelte';
  import Skeleton from '../base/Skeleton.svelte';
  import Time from '../base/Time.svelte';
  import DefinitionLine from './DefinitionLine.svelte';
  import { shortOf, yamlOf } from './yaml.js';

  // The definition in one of its versions, and what has changed between two.
  /** @type {{workflow: Workflow}} */
  let { workflow } = $props();

  const versions = $derived((workflow.versions ?? [workflow.version]).toReversed());
  const version = $derived(Number(route.query.version) || workflow.version);
  const from = $derived(Number(route.query.from) || versions[versions.indexOf(version) + 1] || 0);
  const path = $derived(/** @type {const} */ (`workflows/${encodeURIComponent(workflow.name)}`));
  const set = (change) => route.go('workflows', workflow.name, change, true);

  let shown = $state.raw();
  let changes = $state.raw();
  let fault = $state('');

  $effect(() => {
    const abort = new AbortController();
    read(path, version, from, abort.signal);
    return () => abort.abort();
  });

  async function read(path, version, from, signal) {
    try {
      const got = await client.exact(path, { version }, signal);
      const query = { from: Math.min(from, version), to: Math.max(from, version) };
      const diff = from ? exactly(await (await client.fetch(`${path}/diff`, { query, signal })).text()) : undefined;
      [shown, changes, fault] = [got, diff?.changes, ''];
    } catch (f) {
      if (!signal.aborted) fault = f.message;
    }
  }

  const text = $derived(shown && yamlOf(shown.definition));
</script>

{#if fault}<p class="fault" role="alert">{fault}</p>{/if}
<div class="parts">
  <section aria-label="Definition">
    <header>
      <label>
        Version
        <select value={version} onchange={(e) => set({ version: e.currentTarget.value, from: '' })}>
          {#each versions as v (v)}<option value={v}>{v}</option>{/each}
        </select>
      </label>
      {#if shown}<span class="soft">created <Time at={shown.created_at} /></span>{/if}
      <span class="end">
        {#if text}<Copy {text} label="Copy the definition" />{/if}
      </span>
    </header>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    {#if text}<pre
        tabindex="0"
        role="region"
        aria-label="Definition, as YAML">{#each text.split('\n') as line, i (i)}<DefinitionLine
            {line}
          />{/each}</pre>{:else if !fault}<Skeleton rows={12} />{/if}
  </section>
  {#if versions.length > 1}
    <Section title="Changes" count={changes && many(changes.length, 'field')}>
      {#snippet actions()}
        <label class="small">
          compared with version
          <select class="small" value={from} onchange={(e) => set({ from: e.currentTarget.value })}>
            {#if !from}<option value={0}>–</option>{/if}
            {#each versions.filter((v) => v !== version) as v (v)}<option value={v}>{v}</option>{/each}
          </select>
        </label>
      {/snippet}
      <ul>
        {#each changes ?? [] as c (c.path)}
          <li>
            <h3>{c.path}</h3>
            {#if c.old !== undefined}<pre class="old">{shortOf(c.old)}</pre>{/if}
            {#if c.new !== undefined}<pre class="new">{shortOf(c.new)}</pre>{/if}
          </li>
        {:else}
          <li class="soft">
            {!from ? 'There is no earlier version.' : changes ? 'These versions are identical.' : ''}
          </li>
        {/each}
      </ul>
    </Section>
  {/if}
</div>

<style>
  .parts {
    display: grid;
    grid-template-columns: minmax(0, 3fr) minmax(280px, 2fr);
    gap: var(--gap-6);
    align-items: start;
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--gap-3);
    margin-bottom: var(--gap-3);
  }
  .end {
    display: flex;
    align-items: center;
    gap: var(--gap-1);
    margin-left: auto;
  }
  select {
    margin-left: 6px;
  }
  select.small {
    min-height: 26px;
  }
  pre {
    padding: var(--gap-3) var(--gap-4);
  }
  ul {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: grid;
    gap: 4px;
    padding: var(--gap-3) 0;
    border-bottom: 1px solid var(--line-soft);
  }
  h3 {
    font-family: var(--mono);
    color: var(--ink);
  }
  li pre {
    padding: 4px 10px;
    border: 0;
  }
  .old {
    color: var(--failure);
    background: var(--failure-soft);
  }
  .old::before {
    content: '− ';
  }
  .new {
    color: var(--success);
    background: var(--success-soft);
  }
  .new::before {
    content: '+ ';
  }
  @media (max-width: 1000px) {
    .parts {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
