<script>
  import Command from '../base/Command.svelte';
  import Dialog from '../base/Dialog.svelte';
  import Form from '../base/Form.svelte';

  // The form for all kinds of settings: a name, a type if there are several, and
  // the fields of a JSON Schema.
  let question = $state.raw();
  let name = $state('');
  let type = $state('');
  let form = $state();
  let command = $state('');
  let fault = $state('');
  let busy = $state(false);

  /**
   * ask shows the form.
   *
   *   title    such as "New variable"
   *   label    of the name; without it, the setting has no name
   *   name     of an existing setting, which cannot be changed
   *   pattern  for names
   *   types    {type: title}, and type for the chosen one
   *   schema   function from a type to the JSON Schema of the fields
   *   initial  values of the fields
   *   command  function from name, values and type to the equivalent command
   *   action   label of the button
   *   run      async function of the same arguments that saves the setting
   */
  export function ask(asked) {
    [question, name, type, fault, command] = [
      asked,
      asked.name ?? '',
      asked.type ?? Object.keys(asked.types ?? {})[0] ?? '',
      '',
      '',
    ];
    requestAnimationFrame(describe);
  }

  function describe() {
    if (!question?.command) return;
    let values = {};
    try {
      values = form?.value() ?? {};
    } catch {
      // The text is not complete.
    }
    command = question.command(name || 'NAME', values, type);
  }

  async function save(event) {
    event.preventDefault();
    busy = true;
    fault = '';
    try {
      await question.run(name, form.value() ?? {}, type);
      question = undefined;
    } catch (f) {
      fault = f.message;
    }
    busy = false;
  }
</script>

<Dialog
  open={Boolean(question)}
  title={question?.title ?? ''}
  text={question?.text}
  onclose={() => (question = undefined)}
>
  {#if question}
    <form class="dialog-form" onsubmit={save} oninput={describe} onchange={describe}>
      {#if question.label && !question.name}
        <label class="captioned">
          {question.label}<input
            bind:value={name}
            required
            pattern={question.pattern}
            spellcheck="false"
            autocapitalize="off"
            autocomplete="off"
          />
        </label>
      {/if}
      {#if question.types}
        <label class="captioned">
          Type<select bind:value={type}>
            {#each Object.entries(question.types) as [value, title] (value)}<option {value}>{title}</option>{/each}
          </select>
        </label>
      {/if}
      <div>
        {#key type}<Form bind:this={form} schema={question.schema(type)} initial={question.initial} />{/key}
      </div>
      {#if fault}<p class="fault" role="alert">{fault}</p>{/if}
      {#if command}<Command text={command} />{/if}
      <div class="buttons">
        <button type="button" onclick={() => (question = undefined)}>Cancel</button>
        <button class="main" disabled={busy}>{question.action ?? 'Save'}</button>
      </div>
    </form>
  {/if}
</Dialog>
