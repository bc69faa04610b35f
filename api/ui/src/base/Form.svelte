<script>
  import Field from './Field.svelte';
  import { formOf, valueOf } from './schema.js';
  import { times } from './times.svelte.js';

  // A form for a JSON Schema. It starts with initial, or else with the schema's defaults.
  let { schema, initial = undefined, label = 'Value' } = $props();

  const form = $derived(formOf(schema, initial, label));
  const entries = $derived.by(() => {
    const fresh = $state(form.fields.map((field) => ({ ...field.entry })));
    return fresh;
  });

  /** value returns initial itself until the user edits a field. It throws an error for invalid input. */
  export const value = () => valueOf(form, entries, times.zoneName);
</script>

{#each form.fields as field, i (field.name)}<Field {field} bind:entry={entries[i]} />{/each}
