<script>
  import Search from '@lucide/svelte/icons/search';

  // The search field above a list. onsearch receives the text after each key.
  let { label, placeholder = label, value = '', onsearch } = $props();
</script>

<label>
  <Search />
  <input
    type="search"
    aria-label={label}
    {placeholder}
    {value}
    oninput={(event) => onsearch(event.currentTarget.value)}
    spellcheck="false"
    autocapitalize="off"
    autocomplete="off"
  />
</label>

<style>
  label {
    position: relative;
    flex: 0 1 300px;
    min-width: 180px;
  }
  label :global(svg) {
    position: absolute;
    top: calc(50% - 8px);
    left: 10px;
    color: var(--soft);
  }
  input {
    width: 100%;
    padding-left: 32px;
  }
  @container place (max-width: 640px) {
    label {
      flex: 1 1 100%;
    }
  }
</style>
