<script>
  // What a list shows without items: why it is empty, and a button that helps.
  let { icon: Icon = undefined, title, text, children = undefined } = $props();
</script>

<div class="empty">
  {#if Icon}<span><Icon size={20} /></span>{/if}
  <h2>{title}</h2>
  {#if text}<p class="soft">{text}</p>{/if}
  {#if children}<div class="buttons">{@render children()}</div>{/if}
</div>

<style>
  .empty {
    display: grid;
    justify-items: center;
    gap: var(--gap-2);
    max-width: 480px;
    margin: 0 auto;
    padding: var(--gap-7) var(--gap-4);
    text-align: center;
    text-wrap: balance;
  }
  span {
    display: grid;
    place-items: center;
    width: 40px;
    height: 40px;
    margin-bottom: var(--gap-1);
    border-radius: var(--round-card);
    color: var(--soft);
    background: var(--sunken);
    border: 1px solid var(--line);
  }
  .buttons {
    margin-top: var(--gap-2);
  }
</style>
