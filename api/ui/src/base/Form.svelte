<script>
  import { fieldsOf, json, textOf, valueOf } from './schema.js';

  // A form for a JSON Schema. value() returns its value, or throws an error for
  // invalid input.
  let { schema, initial = undefined, label = 'Value' } = $props();

  const own = $props.id();
  const fields = $derived(fieldsOf(schema));
  let texts = $state({});
  let whole = $state('');

  $effect.pre(() => {
    texts = Object.fromEntries(
      (fields ?? []).map((f) => [
        f.name,
        initial && f.name in initial ? textOf(initial[f.name], f.kind, f.options) : f.text,
      ]),
    );
    whole =
      initial === undefined
        ? schema && 'default' in schema
          ? JSON.stringify(schema.default)
          : ''
        : JSON.stringify(initial);
  });

  export function value() {
    if (!fields) return whole.trim() ? json(label, whole) : undefined;
    const members = fields.map((f) => [f.name, valueOf(f, texts[f.name])]);
    return Object.fromEntries(members.filter(([, v]) => v !== undefined));
  }
</script>

{#if fields}
  {#each fields as f (f.name)}
    {@const id = `${own}-${f.name}`}
    {@const about = f.about ? `${id}-about` : undefined}
    <div class="field" class:switch={f.kind === 'switch'}>
      <label for={id}>
        {f.label}{#if f.required && f.kind !== 'switch'}<em>required</em>{/if}
      </label>
      {#if f.kind === 'choice'}
        <select {id} bind:value={texts[f.name]} required={f.required} aria-describedby={about}>
          {#if !f.required || texts[f.name] === ''}<option value="">–</option>{/if}
          {#each f.options as o, i (i)}<option value={String(i)}>
              {typeof o === 'string' ? o : JSON.stringify(o)}
            </option>{/each}
        </select>
      {:else if f.kind === 'switch'}
        <input {id} type="checkbox" bind:checked={texts[f.name]} aria-describedby={about} />
      {:else if f.kind === 'number'}
        <input
          {id}
          type="number"
          placeholder={f.text}
          step={f.step}
          min={f.limits.min}
          max={f.limits.max}
          value={texts[f.name]}
          oninput={(e) => (texts[f.name] = e.currentTarget.value)}
          required={f.required}
          aria-describedby={about}
        />
      {:else if f.kind === 'json' || f.long}
        <textarea
          {id}
          class:mono={f.kind === 'json'}
          rows="3"
          placeholder={f.kind === 'json' ? 'JSON' : ''}
          bind:value={texts[f.name]}
          required={f.required}
          aria-describedby={about}></textarea>
      {:else}
        <input
          {id}
          type={f.input}
          placeholder={f.input === 'password' ? '' : f.text}
          autocomplete={f.input === 'password' ? 'new-password' : undefined}
          bind:value={texts[f.name]}
          required={f.required}
          minlength={f.limits.minlength}
          maxlength={f.limits.maxlength}
          pattern={f.limits.pattern}
          aria-describedby={about}
        />
      {/if}
      {#if f.about}<small id={about}>{f.about}</small>{/if}
    </div>
  {/each}
{:else}
  <div class="field">
    <label for="{own}-whole">{label}</label>
    <textarea id="{own}-whole" class="mono" rows="4" placeholder="JSON, or nothing" bind:value={whole}></textarea>
  </div>
{/if}

<style>
  .field {
    display: grid;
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
  .switch input {
    justify-self: start;
  }
  label {
    font-weight: 500;
  }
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
