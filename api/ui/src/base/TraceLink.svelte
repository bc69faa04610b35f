<script>
  /** @import { Run, Task } from './api.js' */
  import Copy from './Copy.svelte';

  // The OpenTelemetry trace of a task or run, as a fact. It is a link if the node knows the
  // tracing system.
  /** @type {{of: Task | Run}} */
  let { of } = $props();
</script>

{#if of.trace_id}
  <dt>Trace ID</dt>
  <dd>
    {#if of.trace_url}<a class="mono" href={of.trace_url} target="_blank" rel="noreferrer">{of.trace_id}</a>{:else}<span
        class="mono"
      >
        {of.trace_id}
      </span>{/if}
    <Copy text={of.trace_id} label="Copy the trace ID" />
  </dd>
{/if}
