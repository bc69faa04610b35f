import { times } from '../base/times.svelte.js';

// The reasons of GET /v1/tasks for which a task waits.
const TEXTS = {
  slot: 'Waits for a free slot',
  worker: 'No worker serves the queue',
  time: 'Waits for its start time',
  rate_limit: 'Waits for the rate limit',
  max_active_tasks: 'Waits for other tasks of its run',
  'paused queue': 'The queue is paused',
  'paused run': 'The run is paused',
  'paused workflow': 'The workflow is paused',
  'turn of the run': 'Other runs of the workflow come first',
  'stopped module': 'The module is stopped',
  'stopped namespace': 'The namespace is stopped',
  runs: 'Waits for other tasks',
  upstream: 'Waits for upstream steps',
  decision: 'The leader decides how it continues',
  answer: 'Waits for approval',
};
// These reasons end with a name.
const NAMED = {
  pool: 'Waits for a slot of the pool',
  concurrency_key: 'Waits for another task with the key',
  signal: 'Waits for the signal',
};

function sensorText({ waits_for: reason, waits_until: until, sensor }) {
  if (sensor?.workflow) return `Waits for a run of the workflow ${sensor.workflow}`;
  if (sensor?.asset) return `Waits for an event of the asset ${sensor.asset}`;
  return reason === 'sensor' ? `The condition is not met yet. The next check is at ${times.at(until)}` : '';
}

function reasonText({ waits_for: reason, waits_until: until, ready_at: ready }) {
  if (reason === 'time' && until) return `Waits until ${times.at(until)}`;
  if (reason === 'time' && ready) return `Starts at ${times.at(ready)}`;
  const [kind, ...name] = reason.split(' ');
  if (name.length && NAMED[kind]) return `${NAMED[kind]} ${name.join(' ')}`;
  return TEXTS[reason] ?? `Waits for ${reason.replaceAll('_', ' ')}`;
}

/** waitText says why a task or a step waits. */
export function waitText(task) {
  if (!task.waits_for) return '';
  const end = task.sensor?.timeout_at;
  return `${sensorText(task) || reasonText(task)}${end ? `. It times out at ${times.at(end)}` : ''}`;
}
