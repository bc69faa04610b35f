<script>
  /** @import { Task } from './api.js' */
  // The name of a task with its arguments, as in the code that called it.
  /** @type {{task: Task}} */
  let { task } = $props();
</script>

{#if task.shadow}{task.shadow}{:else}{task.task}{#if task.arguments}<span>({task.arguments})</span>{/if}{/if}

<style>
  span {
    font-weight: 400;
    color: var(--soft);
  }
</style>
