<script>
  import { times } from './times.svelte.js';

  // One field of a form. field comes from formOf, and entry is the state of its controls.
  let { field, entry = $bindable() } = $props();

  const id = $props.id();
  const HINTS = { json: 'JSON', time: '2027-01-31 09:00' };

  const zoneHint = $derived(field.kind === 'time' ? `Times without an offset are in ${times.zoneName}.` : '');
  const about = $derived([field.about, zoneHint].filter(Boolean).join(' '));
  const control = $derived({
    id,
    disabled: entry.isNull,
    // An empty string is a value, too.
    required: field.required && field.kind !== 'switch' && field.original === undefined,
    'aria-describedby': about ? `${id}-about` : undefined,
  });
  const lines = $derived(String(entry.text).split('\n').length);

  // All strings use a text area, because an input element drops line breaks. While a
  // string has one line, Enter submits the form and Shift+Enter starts a new line.
  function submitOnEnter(event) {
    const plainEnter = event.key === 'Enter' && !event.shiftKey && !event.isComposing;
    if (!plainEnter || field.long || lines > 1) return;
    event.preventDefault();
    event.currentTarget.form.requestSubmit();
  }
</script>

<div class="field" class:switch={field.kind === 'switch'}>
  <label for={id}>
    {field.label}{#if field.required && field.kind !== 'switch'}<em>required</em>{/if}
  </label>
  {#if field.kind === 'choice'}
    <select {...control} bind:value={entry.text}>
      {#if !field.required || entry.text === ''}<option value="">–</option>{/if}
      {#each field.options as option, i (i)}
        <option value={String(i)}>{typeof option === 'string' && option ? option : JSON.stringify(option)}</option>
      {/each}
    </select>
  {:else if field.kind === 'switch'}
    <input {...control} type="checkbox" bind:checked={entry.text} />
  {:else if field.kind === 'date'}
    <input {...control} type="date" bind:value={entry.text} />
  {:else if field.kind === 'number' || field.kind === 'time'}
    <input {...control} placeholder={HINTS[field.kind]} autocomplete="off" bind:value={entry.text} />
  {:else}
    <textarea
      {...control}
      class:mono={field.kind === 'json'}
      class:long={field.long}
      class:secret={field.secret}
      rows={Math.min(10, Math.max(lines, field.long ? 3 : 1))}
      placeholder={HINTS[field.kind]}
      spellcheck="false"
      autocapitalize="off"
      autocomplete="off"
      bind:value={entry.text}
      onkeydown={submitOnEnter}></textarea>
  {/if}
  {#if field.nullable}
    <label class="null">
      <input type="checkbox" aria-label="Set {field.label} to null" bind:checked={entry.isNull} />null
    </label>
  {/if}
  {#if about}<small id="{id}-about">{about}</small>{/if}
</div>

<style>
  .field {
    position: relative;
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 4px;
    margin-bottom: var(--gap-3);
  }
  .switch {
    grid-template-columns: max-content 1fr;
    align-items: center;
    gap: 4px 10px;
  }
  .switch small {
    grid-column: 1 / -1;
  }
  label {
    font-weight: 500;
  }
  textarea {
    field-sizing: content;
    max-height: 40dvh;
    resize: none;
  }
  .long {
    min-height: 74px;
  }
  .secret {
    -webkit-text-security: disc;
  }
  :disabled {
    background: var(--sunken);
    color: var(--faint);
  }
  .null {
    position: absolute;
    top: 0;
    right: 0;
    display: flex;
    align-items: center;
    gap: 6px;
  }
  .null,
  em,
  small {
    font-style: normal;
    font-weight: 400;
    font-size: var(--small);
    color: var(--soft);
  }
  em {
    margin-left: var(--gap-2);
  }
</style>
