<script>
  // A part of a view: a heading with its number, actions at the right, and the
  // content below a line.
  let { title, count = undefined, href = undefined, actions = undefined, children } = $props();
  const own = $props.id();
</script>

<section aria-labelledby="{own}-title">
  <header>
    <h2 id="{own}-title">
      {#if href}<a class="quiet" {href}>{title}</a>{:else}{title}{/if}{#if count}<span>{count}</span>{/if}
    </h2>
    {@render actions?.()}
  </header>
  {@render children()}
</section>

<style>
  section {
    min-width: 0;
  }
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: var(--gap-2);
    min-height: 36px;
    border-bottom: 1px solid var(--line);
  }
  h2 span {
    margin-left: var(--gap-2);
    font-weight: 400;
    color: var(--soft);
    font-variant-numeric: tabular-nums;
  }
</style>
