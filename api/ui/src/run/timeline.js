import { span } from '../base/format.js';
import { shownState } from '../base/states.js';

// When the nodes of a run waited and ran, and which of them decided how long it
// took.

// These nodes wait for a time, a system or a person. They use no worker slot.
const IDLE = new Set(['windrow.wait', 'windrow.sensor', 'windrow.approve', 'windrow.signal']);

/** tookText formats the duration of a row. Times are known to the millisecond. */
export const tookText = (r) => (r.to === undefined ? '' : r.to - r.from < 1 ? '< 1 ms' : span(r.to - r.from));

/** others ends the list of steps that a step waits for, because the API names at most ten. */
export const others = (step) => (step.upstream.length < 10 ? '' : ' and possibly others');

const ms = (time) => (time ? Date.parse(time) : undefined);

/**
 * timelineOf returns {start, end, rows, path} for a run and the list of its
 * tasks. Each row is {node, state, shown, task, ready, from, to, idle, critical}: it
 * could start at ready, ran from from to to, and has no times if it did not run.
 * The rows are in the order of their start. path names the critical path.
 */
export function timelineOf(run, tasks, now) {
  // A retry starts a finished run again, so steps can be older than its start.
  const again = ms(run.started_at ?? run.created_at);
  const start = run.cleared ? ms(run.created_at) : again;
  const byName = new Map(tasks.map((t) => [t.node, t]));
  const rows = tasks.map((t) => {
    const ups = (run.upstream?.[t.node] ?? []).map((n) => byName.get(n)).filter(Boolean);
    const open = ups.some((u) => !u.finished_at && !['skipped', 'upstream_failed', 'removed'].includes(u.state));
    const from = shownState(t) === 'skipped' && !t.attempt ? undefined : ms(t.started_at);
    // A node without a start can have an end, such as a skipped one.
    const to = from === undefined ? undefined : (ms(t.finished_at) ?? now);
    const waits = from !== undefined || ['pending', 'retry', 'received', 'deferred'].includes(t.state);
    const ready =
      open || !waits ? undefined : Math.max(from < again ? start : again, ...ups.map((u) => ms(u.finished_at) ?? 0));
    return { ...t, shown: shownState(t), ready, from, to, idle: IDLE.has(t.task) || t.state === 'deferred' };
  });
  const end = Math.max(start + 1, ms(run.finished_at) ?? now, ...rows.map((r) => r.to ?? 0));
  const path = critical(run, rows);
  for (const r of rows) r.critical = path.has(r.node);
  const order = new Map(rows.map((r, i) => [r, r.ready ?? r.from ?? end + i]));
  rows.sort((a, b) => order.get(a) - order.get(b));
  return { start, end, rows, path };
}

/**
 * critical returns the nodes that decided when the run ended: the last one, the
 * upstream node that it waited for longest, and so on to the start.
 */
function critical(run, rows) {
  const ran = rows.filter((r) => r.to !== undefined && !r.callback);
  const byName = new Map(ran.map((r) => [r.node, r]));
  const last = (list) => list.reduce((a, b) => (a && a.to >= b.to ? a : b), undefined);
  const path = new Set();
  for (let at = byName.get(run.failed_node) ?? last(ran); at && !path.has(at.node);) {
    path.add(at.node);
    at = last((run.upstream?.[at.node] ?? []).map((n) => byName.get(n)).filter(Boolean));
  }
  return path.size > 1 ? path : new Set();
}

/**
 * earlierAttempts returns {state, from, to} for everything that ran before a step's current
 * attempt: the tasks that a manual retry has replaced, and the failed attempts of all of them.
 */
export function earlierAttempts(task, replaced = []) {
  const failedAttempts = (t) =>
    (t.attempts ?? [])
      .filter((a) => a.error && a.started_at && (a.number < t.attempt || t.state === 'retry'))
      .map((a) => ({ state: 'failure', from: ms(a.started_at), to: ms(a.started_at) + (a.usage?.wall_ms ?? 0) }));
  const lastAttempts = replaced
    .filter((t) => t.started_at && t.finished_at && t.state !== 'upstream_failed' && t.state !== 'skipped')
    .map((t) => ({ state: t.state, from: ms(t.started_at), to: ms(t.finished_at) }));
  return [...lastAttempts, ...[...replaced, task].flatMap(failedAttempts)].sort((a, b) => a.from - b.from);
}
