<script>
  import { CLOCKS } from './clock.js';

  // The fields that say when a schedule is due. texts comes from textsOf.
  let { texts = $bindable() } = $props();
  const own = $props.id();

  const ZONES = Intl.supportedValuesOf?.('timeZone') ?? [];
  const OVERLAPS = {
    '': 'Start the new run anyway',
    skip: 'Skip the new run',
    buffer: 'Wait for the previous run',
    cancel: 'Cancel the previous run',
  };
</script>

<div class="clock">
  <div class="field">
    <label for="{own}-kind">Repeat</label>
    <div class="pair">
      <select id="{own}-kind" bind:value={texts.kind}>
        <option value="cron">Cron schedule</option>
        <option value="every">Fixed interval</option>
        {#if texts.kind === 'other'}<option value="other">As defined in code</option>{/if}
      </select>
      {#if texts.kind === 'cron'}
        <input
          class="mono"
          aria-label="Cron expression"
          placeholder="0 2 * * *"
          bind:value={texts.cron}
          required
          spellcheck="false"
          autocomplete="off"
        />
      {:else if texts.kind === 'every'}
        <input aria-label="Interval" placeholder="15m" bind:value={texts.every} required autocomplete="off" />
      {/if}
    </div>
    {#if texts.kind === 'cron'}
      <div class="buttons">
        {#each CLOCKS as [text, cron] (cron)}<button
            type="button"
            class="small"
            aria-pressed={texts.cron === cron}
            onclick={() => (texts.cron = cron)}
          >
            {text}
          </button>{/each}
      </div>
    {/if}
  </div>
  {#if texts.kind === 'cron'}
    <div class="field">
      <label for="{own}-zone">Time zone</label>
      <input
        id="{own}-zone"
        list="{own}-zones"
        placeholder="UTC"
        bind:value={texts.timezone}
        spellcheck="false"
        autocomplete="off"
      />
      <datalist id="{own}-zones">
        {#each ZONES as z (z)}<option value={z}></option>{/each}
      </datalist>
    </div>
  {/if}
  <div class="field">
    <label for="{own}-overlap">If the previous run is still running</label>
    <select id="{own}-overlap" bind:value={texts.overlap}>
      {#each Object.entries(OVERLAPS) as [value, text] (value)}<option {value}>{text}</option>{/each}
    </select>
  </div>
</div>

<style>
  .clock,
  .field {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--gap-4);
  }
  .field {
    gap: 6px;
  }
  label {
    font-weight: 500;
  }
  .pair {
    display: grid;
    grid-template-columns: minmax(0, 1fr) minmax(0, 1fr);
    gap: var(--gap-2);
  }
  .buttons {
    gap: 4px;
  }
  [aria-pressed='true'] {
    border-color: var(--accent);
    background: var(--selected);
  }
</style>
