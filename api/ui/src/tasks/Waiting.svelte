<script>
  /** @import { Module, Task } from '../base/api.js' */
  import { onMount } from 'svelte';
  import Answer from '../base/Answer.svelte';
  import { client } from '../base/client.svelte.js';
  import { times } from '../base/times.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';

  // A deferred task: its signals, its code and its stack. The stack is read only
  // on request, because that needs a sandbox and is audited.
  /** @type {{task: Task, onchange: Function}} */
  let { task, onchange } = $props();

  /** @type {Module} */
  let own = $state.raw(); // version of the module
  /** @type {Module} */
  let newest = $state.raw();
  let stack = $state.raw();
  let fault = $state('');
  let busy = $state(false);

  const path = $derived(/** @type {const} */ (`tasks/${encodeURIComponent(task.id)}`));
  const signals = $derived(
    task.waits_for?.startsWith('signal ') ? [...new Set(task.waits_for.slice(7).split(', '))] : [],
  );

  onMount(async () => {
    const read = (query) => client.get(`modules/${encodeURIComponent(task.module)}`, query).catch(() => undefined); // it may be deleted
    [own, newest] = await Promise.all([read({ version: task.version }), read({})]);
  });

  async function show() {
    const { attempt } = task;
    [busy, fault] = [true, ''];
    try {
      stack = { attempt, ...(await client.get(`${path}/stack`)) };
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }

  function sent(text) {
    toasts.show(text);
    onchange();
  }
</script>

{#each signals as signal (signal)}<Answer
    {signal}
    path="{path}/signals/{encodeURIComponent(signal)}"
    ondone={sent}
  />{/each}
<section aria-label="Function">
  <p class="soft">
    It is running version {task.version}{own?.version === task.version
      ? `, uploaded ${times.ago(own.created_at)}`
      : ''}.
    {#if newest?.version > task.version}The newest is version {newest.version}.{/if}
  </p>
  <p>
    <button class="small" disabled={busy} onclick={show}>Show line and variables</button>
  </p>
  {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
  {#if stack && stack.attempt !== task.attempt}<p class="soft">
      The function has resumed since this stack was captured.
    </p>{/if}
  {#each stack?.frames ?? [] as frame, i (i)}
    <p class="mono">{frame.file}:{frame.line} in {frame.function}</p>
    {#if frame.code}<pre>{frame.code}</pre>{/if}
    <dl class="facts mono">
      {#each Object.entries(frame.locals ?? {}) as [name, value] (name)}<dt>{name}</dt>
        <dd>{value}</dd>{/each}
    </dl>
  {/each}
</section>

<style>
  section {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--gap-2);
    overflow-wrap: anywhere;
  }
</style>
