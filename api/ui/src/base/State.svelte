<script>
  import { label, tone } from './states.js';

  // The state of a task, run, node, worker or server: a coloured mark and a word.
  // Only failures and rejections have a coloured word, so that they stand out in a list. A node
  // that did not run because of another one is no failure of its own.
  let { state, text = label(state), badge = false } = $props();
  const hollow = $derived(tone(state) === 'waiting' || state === 'upstream_failed');
</script>

<span
  class="state t-{tone(state)}"
  class:badge
  class:rejected={state === 'rejected'}
  class:strong={state !== 'upstream_failed'}
>
  <i class:hollow class:moves={tone(state) === 'running'}></i>{text}
</span>

<style>
  .state {
    display: inline-flex;
    align-items: center;
    gap: 7px;
    white-space: nowrap;
    color: var(--soft);
  }
  .t-failure.strong,
  .badge {
    color: var(--tone);
  }
  i {
    flex: none;
    width: 8px;
    height: 8px;
    border-radius: 50%;
    background: var(--tone);
  }
  .hollow {
    background: none;
    box-shadow: inset 0 0 0 1.5px var(--tone);
  }
  .moves {
    animation: glow 1.2s ease-in-out infinite alternate;
  }
  .badge {
    padding: 0 8px;
    border-radius: 6px;
    font-size: var(--small);
    line-height: 22px;
    font-weight: 500;
    background: var(--tone-soft);
  }
  @keyframes glow {
    to {
      box-shadow: 0 0 0 3px var(--tone-soft);
    }
  }
  .state.rejected {
    color: var(--tone);
    font-weight: 500;
  }
</style>
