<script>
  import { client } from './client.svelte.js';
  import { parse } from './exact.js';
  import Form from './Form.svelte';
  import { me, userOf } from './me.svelte.js';
  import { defaultsOf } from './schema.js';

  // The input for a step that waits for a person: a question with its form and
  // its buttons, or the value of a signal. path is the endpoint that receives it.
  // ondone receives the verb for a message, such as "Approved".
  let { request = {}, signal = undefined, path, ondone, bare = false } = $props();

  // Each refresh brings a new object, which must not empty the form.
  const text = $derived(JSON.stringify(request));
  const asks = $derived(parse(text));

  let own = $state();
  let inputs = $state();
  let who = $state('');
  let fault = $state('');
  let busy = $state(false);
  // Only with the administrator's token or none, users can say who they are.
  const chooses = $derived(!me.data?.name || me.data.name === 'admin');
  const others = $derived(asks.assignees?.length && !chooses && !asks.assignees.includes(userOf(me.data)));

  // The buttons set the field approved. A form without it cannot say no, so a rejection skips the step.
  const { approved: field, ...fields } = $derived(asks.form?.properties ?? {});
  const form = $derived(field ? Object.keys(fields).length && { ...asks.form, properties: fields } : asks.form);
  const skips = $derived(Boolean(asks.form) && !field);

  const initial = $derived.by(() => {
    if (!form?.properties) return asks.default;
    const values = { ...defaultsOf(form), ...asks.default };
    if (field) delete values.approved;
    return values;
  });

  async function send(approved) {
    const blank = approved === false && skips;
    if (!(blank ? (own.querySelector('.buttons select')?.reportValidity() ?? true) : own.reportValidity())) return;
    busy = true;
    fault = '';
    try {
      await client.post(path, (blank ? null : inputs?.value()) ?? null, who && { 'X-Windrow-User': who }, { approved });
      ondone(approved === undefined ? 'Sent the signal' : approved ? 'Approved' : 'Rejected');
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }
</script>

<form
  bind:this={own}
  class:bare
  aria-label={bare ? undefined : signal ? `Signal ${signal}` : (asks.subject ?? 'Approval')}
  onsubmit={(e) => {
    e.preventDefault();
    if (signal) send(); // the Enter key must not decide an approval
  }}
>
  {#if !bare}<h2>{signal ? `Waiting for the signal ${signal}` : (asks.subject ?? 'Waiting for approval')}</h2>{/if}
  {#if signal || form}
    <div>
      <Form bind:this={inputs} schema={form || undefined} {initial} label={signal ? 'Input' : 'Answer'} />
    </div>
  {/if}
  {#if others}
    <p class="soft">Only {asks.assignees.join(', ')} can answer.</p>
  {:else}
    <div class="buttons">
      {#if asks.assignees?.length && chooses}
        <select aria-label="Answer as" bind:value={who} required>
          <option value="">Answer as …</option>
          {#each asks.assignees as a (a)}<option>{a}</option>{/each}
        </select>
      {/if}
      {#if signal}
        <button class="main" disabled={busy}>Send</button>
      {:else}
        <button type="button" class="main" disabled={busy} onclick={() => send(true)}>Approve</button>
        <button type="button" disabled={busy} onclick={() => send(false)}>Reject</button>
        {#if skips}<span class="soft small">Rejecting skips this step.</span>{/if}
      {/if}
    </div>
  {/if}
  {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
</form>

<style>
  form {
    display: grid;
    gap: var(--gap-3);
  }
  div > :global(.field:last-child) {
    margin-bottom: 0;
  }
  form:not(.bare) {
    padding: var(--gap-4);
    border-radius: var(--round-card);
    background: var(--asks-soft);
  }
</style>
