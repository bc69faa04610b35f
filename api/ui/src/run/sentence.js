import { errorText, many, span } from '../base/format.js';
import { waitText } from '../tasks/waits.js';
import { took } from '../workflows/dates.js';

const stop = (text) => (/[.!?]$/.test(text) ? text : `${text}.`);
const list = (names) =>
  names.length > 3 ? `${names.slice(0, 2).join(', ')} and ${names.length - 2} others` : names.join(' and ');

/**
 * sentence says how a run went or what it waits for, as {text, reason}. rows are
 * those of its timeline.
 */
export function sentence(run, rows, now) {
  const { text, reason } = outcome(run, rows, span(took(run, now)));
  const rejected = rows.filter((r) => r.shown === 'rejected').map((r) => r.node);
  return { text: rejected.length ? `${text}, rejected in ${list(rejected)}` : text, reason };
}

function outcome(run, rows, time) {
  if (run.state === 'failed') {
    const node = run.failed_node ?? rows.find((r) => r.task_id === run.cause)?.node;
    return {
      text: `Failed after ${time}${node ? ` in ${node}` : ''}`,
      reason: run.error && stop(errorText(run.error)),
    };
  }
  if (run.state === 'success') {
    const failed = rows.filter((r) => r.state === 'failure').map((r) => r.node);
    const verb = rows.some((r) => r.shown === 'rejected') ? 'Finished' : 'Succeeded';
    return { text: `${verb} in ${time}${failed.length ? `, although ${list(failed)} failed` : ''}` };
  }
  if (run.state === 'cancelled') return { text: `Cancelled after ${time}` };
  if (run.paused) return { text: 'Paused', reason: activity(run, rows) };
  if (run.state !== 'queued') return { text: `Running for ${time}`, reason: activity(run, rows) };
  const paused = rows.some((r) => r.waits_for === 'paused workflow');
  return {
    text: 'Queued',
    reason: `It will start when ${paused ? `the ${run.backfill ? 'backfill or ' : ''}workflow is resumed` : 'other runs of the workflow have finished'}.`,
  };
}

function activity(run, rows) {
  const asked = rows.filter((r) => r.approval).map((r) => r.node);
  if (asked.length) return `Waiting for approval in ${list(asked)}.`;
  const busy = rows.filter((r) => r.state === 'started' || r.state === 'received').map((r) => r.node);
  if (busy.length) return `Running ${list(busy)}.`;
  const waits = rows.find((r) => r.waits_for && !['upstream', 'decision'].includes(r.waits_for));
  return waits ? `${waits.node}: ${waitText(waits)}.` : `${many(run.unfinished_nodes, 'step')} left.`;
}
