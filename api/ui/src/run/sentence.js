import { errorText, many, span } from '../base/format.js';
import { waitText } from '../tasks/waits.js';

const took = (r) => (r.finished_at ? span(new Date(r.finished_at) - new Date(r.started_at ?? r.created_at)) : '');
const stop = (text) => (/[.!?]$/.test(text) ? text : `${text}.`);
const list = (names) => (names.length > 3 ? `${names.slice(0, 2).join(', ')} and ${names.length - 2} others` : names.join(' and '));

/**
 * sentence says how a run went or what it waits for, as {text, reason}. rows are
 * those of its timeline.
 */
export function sentence(run, rows, now) {
  const error = run.error && errorText(run.error);
  if (run.state === 'failed') {
    const node = run.failed_node ?? rows.find((r) => r.task_id === run.cause)?.node;
    return { text: `Failed after ${took(run)}${node ? ` in ${node}` : ''}`, reason: error && stop(error) };
  }
  if (run.state === 'success') {
    const slow = rows.filter((r) => r.to && !r.idle).sort((a, b) => b.to - b.from - (a.to - a.from))[0];
    return { text: `Succeeded in ${took(run)}`, reason: rows.length > 2 && slow && `The slowest step was ${slow.node} with ${span(slow.to - slow.from)}.` };
  }
  if (run.state === 'cancelled') return { text: `Cancelled after ${took(run)}` };
  if (run.state === 'queued') return { text: 'Queued', reason: 'It starts when other runs of the workflow have finished.' };
  return { text: `${run.paused ? 'Paused' : 'Running'} for ${span(now - new Date(run.started_at ?? run.created_at))}`, reason: activity(run, rows) };
}

function activity(run, rows) {
  const asked = rows.filter((r) => r.approval).map((r) => r.node);
  if (asked.length) return `Waits for approval in ${list(asked)}.`;
  const busy = rows.filter((r) => r.state === 'started' || r.state === 'received').map((r) => r.node);
  if (busy.length) return `Now in ${list(busy)}.`;
  const waits = rows.find((r) => r.waits_for && !['upstream', 'decision'].includes(r.waits_for));
  return waits ? `${waits.node}: ${waitText(waits)}.` : `${many(run.unfinished_nodes, 'step')} left.`;
}
