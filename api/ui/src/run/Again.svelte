<script>
  /** @import { Run } from '../base/api.js' */
  import { client } from '../base/client.svelte.js';
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import { brief, many } from '../base/format.js';
  import { toasts } from '../base/toasts.svelte.js';
  import { named } from './actions.js';

  // Runs nodes of a run again, and first shows which ones. Without a node, it is
  // the whole run.
  let { ondone } = $props();

  /** @type {Run} */
  let run = $state.raw();
  let node = $state('');
  let downstream = $state(true);
  let upstream = $state(false);
  let failed = $state(false);
  let nodes = $state.raw();
  let fault = $state('');
  let busy = $state(false);

  const path = $derived(
    run && `runs/${encodeURIComponent(run.id)}${node ? `/tasks/${encodeURIComponent(node)}` : ''}/clear`,
  );
  const options = $derived({
    failed_only: failed || undefined,
    ...(node && { upstream: upstream || undefined, downstream }),
  });
  const command = $derived(
    run &&
      [
        'windrow run retry',
        brief(run.id),
        node,
        node ? failed && '--failed' : !failed && '--all',
        node && upstream && '--upstream',
        node && !downstream && '--alone',
      ]
        .filter(Boolean)
        .join(' '),
  );

  export function ask(of, name = '') {
    [run, node, downstream, upstream, failed, nodes, fault] = [of, name, true, false, false, undefined, ''];
  }

  // Each change of an option needs a new preview.
  let last = 0;
  $effect(() => {
    if (!run) return;
    const mine = ++last;
    nodes = undefined;
    client.post(path, { ...options, dry_run: true }).then(
      (got) => mine === last && ([nodes, fault] = [got.nodes, '']),
      (f) => mine === last && ([nodes, fault] = [[], f.message]),
    );
  });

  async function start(event) {
    event.preventDefault();
    busy = true;
    try {
      const got = await client.post(path, options);
      toasts.show(`${many(got.nodes.length, 'step')} will run again`);
      run = undefined;
      ondone();
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }
</script>

<Dialog
  open={Boolean(run)}
  title={node ? `Run ${node} again` : 'Run all steps again'}
  text="The steps run again within this run, with the same parameters and the current version of the code."
  onclose={() => (run = undefined)}
>
  <form class="dialog-form" onsubmit={start}>
    {#if node}
      <label><input type="checkbox" bind:checked={downstream} />Include downstream steps</label>
      <label><input type="checkbox" bind:checked={upstream} />Include upstream steps</label>
    {/if}
    <label><input type="checkbox" bind:checked={failed} />Only failed steps</label>
    <div class="preview" role="status">
      {#if nodes?.length}
        <p class="soft small">{many(nodes.length, 'step')} will run again:</p>
        <p>{named(nodes).join(', ')}</p>
      {:else if !fault}
        <p class="soft">{nodes ? `None of these steps has ${failed ? 'failed' : 'run yet'}.` : 'Loading …'}</p>
      {/if}
    </div>
    {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
    {#if command}<Command text={command} />{/if}
    <div class="buttons">
      <button type="button" onclick={() => (run = undefined)}>Cancel</button>
      <button class="main" disabled={busy || !nodes?.length}>Run again</button>
    </div>
  </form>
</Dialog>

<style>
  label {
    display: flex;
    align-items: center;
    gap: var(--gap-2);
  }
  .preview {
    padding: var(--gap-2) var(--gap-3);
    border-radius: var(--round);
    background: var(--sunken);
    overflow-wrap: anywhere;
  }
</style>
