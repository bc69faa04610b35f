/** @import { PathOf } from '../base/api.js' */
import { client } from '../base/client.svelte.js';
import { ask } from '../base/confirm.svelte.js';
import { brief, many } from '../base/format.js';
import { overview } from '../base/overview.svelte.js';
import { label } from '../base/states.js';
import { toasts } from '../base/toasts.svelte.js';

// Number of nodes that a preview names.
const NAMED = 12;

/** @returns {PathOf<'runs'>} */
const path = (run) => `runs/${encodeURIComponent(run.id)}`;

/** named lists nodes for a preview. */
export const named = (nodes) => [
  ...nodes.slice(0, NAMED),
  ...(nodes.length > NAMED ? [`and ${many(nodes.length - NAMED, 'other')}`] : []),
];

function report(text, more) {
  toasts.show(text, more);
  overview.refresh();
}

/** retryFailed runs the failed steps of a run again, with all that depends on them. */
export function retryFailed(run, done) {
  const clear = (dry_run) => client.post(`${path(run)}/clear`, { failed_only: true, dry_run });
  ask({
    title: 'Retry the failed steps?',
    text:
      "These steps run again with their tasks' current code. All other steps keep their results. " +
      'The run keeps its steps and their arguments, so if you changed the workflow itself, use “Run again with changes”.',
    preview: async () => named((await clear(true)).nodes),
    command: `windrow run retry ${brief(run.id)}`,
    action: 'Retry',
    run: async () => {
      report(`Retried ${many((await clear()).nodes.length, 'step')}`);
      done();
    },
  });
}

export function cancelRun(run, done) {
  ask({
    title: 'Cancel this run?',
    text: "Running tasks are stopped, and waiting tasks won't start. You can retry the steps later.",
    command: `windrow run cancel ${brief(run.id)}`,
    action: 'Cancel the run',
    danger: true,
    run: async () => {
      await client.post(`${path(run)}/cancel`, {});
      report('Cancelled the run');
      done();
    },
  });
}

/** steerRun pauses or resumes a run. */
export async function steerRun(run, action, done) {
  const post = async (what) => {
    await client.post(`${path(run)}/${what}`, {});
    done();
  };
  try {
    await post(action);
    const text = action === 'pause' ? 'Paused the run. Running tasks continue.' : 'Resumed the run';
    report(text, { undo: () => post(action === 'pause' ? 'resume' : 'pause') });
  } catch (fault) {
    toasts.fail(fault);
  }
}

/** markNode overrides the state of a node. */
export function markNode(run, node, state, done) {
  ask({
    title: `Mark ${node} as ${label(state).toLowerCase()}?`,
    text: "This overrides the step's state. Downstream steps continue from the new state. To undo it, run the step again.",
    command: `windrow run mark ${brief(run.id)} ${node} ${state}`,
    action: 'Mark',
    run: async () => {
      await client.post(`${path(run)}/tasks/${encodeURIComponent(node)}/mark`, { state });
      report(`Marked ${node} as ${label(state).toLowerCase()}`);
      done();
    },
  });
}

export function deleteRun(run, done) {
  ask({
    title: 'Delete this run?',
    text: "This also deletes its tasks with their logs and results. This can't be undone.",
    command: `windrow run delete ${brief(run.id)}`,
    action: 'Delete',
    danger: true,
    run: async () => {
      await client.remove(path(run));
      report('Deleted the run');
      done();
    },
  });
}
