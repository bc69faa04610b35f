// The states of tasks, runs, nodes of workflows, workers and servers: the words
// and the colours that all views use for them.

const text = (tone, label) => ({ tone, label });

// A tone is the name of a colour in tokens.css.
const STATES = {
  pending: text('waiting', 'Waiting'),
  queued: text('waiting', 'Queued'),
  deferred: text('waiting', 'Deferred'),
  received: text('running', 'Running'),
  started: text('running', 'Running'),
  running: text('running', 'Running'),
  retry: text('retry', 'Retrying'),
  success: text('success', 'Succeeded'),
  failure: text('failure', 'Failed'),
  failed: text('failure', 'Failed'),
  upstream_failed: text('failure', 'Upstream failed'),
  revoked: text('waiting', 'Revoked'),
  cancelled: text('waiting', 'Cancelled'),
  skipped: text('waiting', 'Skipped'),
  removed: text('waiting', 'Removed'),
  asks: text('asks', 'Needs you'),
  approved: text('success', 'Approved'),
  rejected: text('retry', 'Rejected'),
  answered: text('waiting', 'Answered'),
  paused: text('retry', 'Paused'),
  // workers and servers
  ready: text('success', 'Ready'),
  silent: text('failure', 'Silent'),
  lost: text('failure', 'Lost'),
  draining: text('retry', 'Draining'),
  drained: text('waiting', 'Drained'),
  leader: text('success', 'Leader'),
  follower: text('success', 'Follower'),
  joining: text('running', 'Joining'),
  unreachable: text('failure', 'Unreachable'),
  left: text('waiting', 'Left'),
};

const unknown = { tone: 'waiting', label: '' };

/** tone returns the colour of a state: var(--TONE), var(--TONE-soft) and var(--TONE-fill). */
export const tone = (state) => (STATES[state] ?? unknown).tone;

/** label returns the word for a state. */
export const label = (state) => (STATES[state] ?? unknown).label || state;

const TASK_FINAL = new Set(['success', 'failure', 'revoked', 'skipped', 'upstream_failed', 'removed']);
const TASK_RUNS = new Set(['received', 'started']);
const RUN_FINAL = new Set(['success', 'failed', 'cancelled']);

export const ended = (state) => TASK_FINAL.has(state);
export const running = (state) => TASK_RUNS.has(state);
export const runEnded = (state) => RUN_FINAL.has(state);

/**
 * shownState returns the state to show for a task or step. To the API, an approval
 * succeeds with any answer. Lists of tasks do not contain the answer.
 */
export function shownState(t) {
  if (t.approval) return 'asks';
  if (t.task !== 'windrow.approve') return t.state;
  if (t.state === 'skipped' && t.error?.reason === 'rejected') return 'rejected';
  if (t.state !== 'success' || t.result === null) return t.state;
  return t.result?.approved === true ? 'approved' : t.result?.approved === false ? 'rejected' : 'answered';
}

/** runState returns the state to show for a run. To the API, a run with a rejected approval has succeeded. */
export function runState(run) {
  if (!runEnded(run.state)) return run.paused ? 'paused' : run.state;
  return run.state === 'success' && run.rejected?.length ? 'rejected' : run.state;
}

/** retried reports whether a failed task has run again, alone or with its map. */
export const retried = (t) => Boolean(t.retried_as);

/** handled returns the prefix for the error of a task that needs no more attention. */
export const handled = (task) => (retried(task) ? 'Retried · ' : task.dismissed ? 'Dismissed · ' : '');

/** codeless reports whether a task is a step that runs nothing in a sandbox, such as a map. */
export const codeless = (t) => t.module === 'windrow' && !t.version;

/** counted is false for a step without code that has succeeded, or only repeats the failure of an item. */
export const counted = (t) =>
  !codeless(t) ||
  !['success', 'failure'].includes(t.state) ||
  (t.state === 'failure' && t.error?.type !== 'dependency');
