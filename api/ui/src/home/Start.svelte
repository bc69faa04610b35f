<script>
  import Copy from '../base/Copy.svelte';
  import { route } from '../base/route.svelte.js';

  const here = location.origin + location.pathname.replace(/\/$/, '');
  const usual = ['http://127.0.0.1:8080', 'http://localhost:8080'].includes(here);
  const job = `cat > hello.py <<'PY'
from windrow import task

@task
def greet(name: str) -> str:
    return f"Hello, {name}!"
PY
`;
  const commands = $derived(
    (usual ? '' : `export WINDROW_SERVER=${here}\n`) +
      (route.namespace === 'default' ? '' : `export WINDROW_NAMESPACE=${route.namespace}\n`) +
      job +
      `windrow push hello.py\nwindrow task run hello.greet --arg you`,
  );
</script>

<section class="card" aria-labelledby="start">
  <h2 id="start">Run your first task</h2>
  <p class="soft">
    A task is a Python function. Upload one and run it to see it here. JavaScript and WebAssembly work, too.
  </p>
  <div>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <pre tabindex="0" role="region" aria-label="Commands">{commands}</pre>
    <Copy text={commands} label="Copy commands" />
  </div>
  <p class="buttons">
    <a class="button main" href={route.href('modules')}>Upload a module</a>
    <a class="button" href="docs">Read the API reference</a>
  </p>
</section>

<style>
  .card {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--gap-3);
    max-width: 680px;
    padding: var(--gap-5);
  }
  h2 {
    font-size: var(--title);
    line-height: 26px;
  }
  div {
    position: relative;
  }
  div > :global(button) {
    position: absolute;
    top: 6px;
    right: 6px;
  }
</style>
