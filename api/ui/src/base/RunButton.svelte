<script>
  import Play from '@lucide/svelte/icons/play';
  import Dialog from './Dialog.svelte';
  import SearchField from './SearchField.svelte';
  import Skeleton from './Skeleton.svelte';

  // The main button of a list: it asks which task or workflow to run. load returns
  // the choices as {name, description}, and onpick receives the chosen one.
  let { noun, load, onpick } = $props();

  const SHOWN = 50;

  let choices = $state.raw(); // a promise while the dialog is open
  let search = $state('');

  function open() {
    search = '';
    choices = load();
  }

  function pick(choice) {
    choices = undefined;
    onpick(choice);
  }
</script>

<button class="main" onclick={open}><Play />Run {noun}</button>

<Dialog open={Boolean(choices)} title="Choose a {noun}" onclose={() => (choices = undefined)}>
  {#await choices}
    <Skeleton rows={4} />
  {:then all}
    {@const found = (all ?? []).filter((choice) => choice.name.toLowerCase().includes(search.toLowerCase()))}
    <div class="search"><SearchField label="Search by name" onsearch={(text) => (search = text)} /></div>
    <ul>
      {#each found.slice(0, SHOWN) as choice (choice.name)}
        <li>
          <button class="plain" onclick={() => pick(choice)}>
            <b>{choice.name}</b><span class="cut">{choice.description}</span>
          </button>
        </li>
      {:else}
        <li class="soft">
          {search ? `No ${noun} has this name.` : `There are no ${noun}s yet. Upload a module first.`}
        </li>
      {/each}
      {#if found.length > SHOWN}<li class="soft">Search to see more.</li>{/if}
    </ul>
  {:catch fault}
    <p class="fault" role="alert">{fault.message}</p>
  {/await}
</Dialog>

<style>
  .search {
    display: grid;
  }
  ul {
    max-height: 50dvh;
    margin: 0;
    padding: 0;
    overflow: auto;
    list-style: none;
  }
  li button {
    justify-content: start;
    width: 100%;
    padding-inline: var(--gap-2);
    font-weight: 400;
    outline-offset: -2px;
  }
  b {
    font-weight: 500;
    color: var(--ink);
  }
</style>
