<script>
  // A view with its title and actions. Tabs are links below the title. up is the
  // list that contains the object, as {text, href}.
  let {
    title,
    text = undefined,
    up = undefined,
    actions = undefined,
    tabs = undefined,
    wide = false,
    children,
  } = $props();
</script>

<svelte:head><title>{title} · Windrow</title></svelte:head>

<div class="page" class:wide>
  <header>
    <div>
      {#if up}<a class="up" href={up.href}>{up.text}</a>{/if}
      <h1>{title}</h1>
      {#if text}<p class="soft">{text}</p>{/if}
    </div>
    {#if actions}<div class="buttons">{@render actions()}</div>{/if}
  </header>
  {@render tabs?.()}
  {@render children()}
</div>

<style>
  .page {
    display: flex;
    flex-direction: column;
    gap: var(--gap-4);
    width: 100%;
    max-width: 1280px;
    margin: 0 auto;
    padding: var(--gap-5) var(--gap-6) var(--gap-7);
  }
  .wide {
    max-width: none;
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: start;
    gap: var(--gap-3) var(--gap-4);
  }
  header > :first-child {
    flex: 1 1 160px;
    min-width: 0;
  }
  h1 {
    overflow-wrap: anywhere;
  }
  .up {
    font-size: var(--small);
    line-height: 16px;
    color: var(--soft);
  }
  .up::before {
    content: '← ';
  }
  @media (max-width: 720px) {
    .page {
      padding: var(--gap-4) var(--gap-4) var(--gap-6);
    }
  }
</style>
