<script>
  /** @import { Task } from '../base/api.js' */
  import Downloads from '../base/Downloads.svelte';

  // The outputs and the stdout of a task, and the files of its call.
  /** @type {{task: Task}} */
  let { task } = $props();

  const path = $derived(`tasks/${encodeURIComponent(task.id)}`);
  const kept = $derived(
    (task.files ?? []).map((file) => ({ ...file, path: `${path}/files/${encodeURIComponent(file.name)}` })),
  );
  const stdout = $derived(
    'exit_code' in task && !task.ignore_result ? [{ name: 'stdout', path: `${path}/stdout` }] : [],
  );
  const inputs = $derived(
    Object.entries(task.input_files ?? {}).map(([name, digest]) => ({ name, path: `blobs/${digest}` })),
  );
</script>

<Downloads title="Outputs" files={[...kept, ...stdout]} />
<Downloads title="Input files" files={inputs} />
