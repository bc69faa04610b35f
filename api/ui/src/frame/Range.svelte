<script>
  import Check from '@lucide/svelte/icons/check';
  import Clock from '@lucide/svelte/icons/clock';
  import Popover from '../base/Popover.svelte';
  import { RANGES, times } from '../base/times.svelte.js';
  import { toasts } from '../base/toasts.svelte.js';
  import { readTime, wallClock } from '../base/zones.js';

  // The time range and the time zone of all views.
  let open = $state(false);
  const zones = $derived(open ? Intl.supportedValuesOf('timeZone') : []); // takes milliseconds
  const own = $derived(open ? Intl.DateTimeFormat().resolvedOptions().timeZone : '');

  const ends = $derived(open ? times.ends().map((ms) => wallClock(ms, times.zoneName)) : ['', '']);

  function pick(name) {
    open = false;
    times.pick(name);
  }

  function fix(event) {
    event.preventDefault();
    const form = new FormData(event.target);
    const read = (name) => Date.parse(readTime(String(form.get(name)), times.zoneName));
    try {
      times.fix(read('from'), read('to'));
      open = false;
    } catch (fault) {
      toasts.fail(fault);
    }
  }

  function useZone(event) {
    const zone = event.target.value.trim();
    if (!zone || zone === 'UTC' || zones.includes(zone)) times.useZone(zone === own ? '' : zone);
  }
</script>

<Popover bind:open label="Time range: {times.label}">
  {#snippet trigger()}<Clock /><span class="wide">{times.label}</span>{/snippet}
  <div class="ranges">
    {#each Object.entries(RANGES) as [name, r] (name)}
      <button class="menu-item plain" aria-pressed={times.name === name} onclick={() => pick(name)}>
        <span>{r.label}</span>{#if times.name === name}<Check />{/if}
      </button>
    {/each}
  </div>
  <form onsubmit={fix}>
    <label>From <input type="datetime-local" name="from" value={ends[0]} required /></label>
    <label>To <input type="datetime-local" name="to" value={ends[1]} required /></label>

    <button>Apply</button>
  </form>
  <label class="zone">
    Time zone
    <input list="zones" value={times.zone} placeholder={own} onchange={useZone} spellcheck="false" autocomplete="off" />
  </label>
  <datalist id="zones">
    <option value="UTC"></option>
    {#each zones as z (z)}<option value={z}></option>{/each}
  </datalist>
</Popover>

<style>
  .ranges {
    width: 264px;
  }
  button.menu-item {
    width: 100%;
    justify-content: start;
    color: var(--ink);
  }
  .menu-item span {
    flex: 1;
    text-align: left;
  }
  form,
  .zone {
    display: grid;
    gap: var(--gap-2);
    margin-top: 4px;
    padding: var(--gap-3) 10px;
    border-top: 1px solid var(--line);
  }
  label {
    display: grid;
    gap: 4px;
    font-size: var(--small);
    color: var(--soft);
  }
  input {
    width: 100%;
    color: var(--ink);
  }
  @media (max-width: 1000px) {
    .wide {
      display: none;
    }
  }
</style>
