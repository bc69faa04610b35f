import { times } from '../base/times.svelte.js';

// The reasons of GET /v1/tasks for which a task waits.
const TEXTS = {
  slot: 'Waiting for a free slot',
  worker: 'No worker serves the queue',
  'cold start': 'Waiting for the worker to compile or import the module',
  time: 'Waiting for its start time',
  rate_limit: 'Waiting for the rate limit',
  max_active_tasks: 'Waiting for other tasks of its run',
  'paused queue': 'The queue is paused',
  'paused run': 'The run is paused',
  'paused workflow': 'The workflow is paused',
  'turn of the run': 'Waiting for earlier runs of the workflow',
  'stopped module': 'The module is stopped',
  'paused cluster': 'The cluster is paused after a restore',
  'stopped namespace': 'The namespace is stopped',
  runs: 'Waiting for other tasks',
  upstream: 'Waiting for upstream steps',
  decision: 'Waiting to be scheduled',
  answer: 'Waiting for approval',
};
// These reasons end with a name.
const NAMED = {
  pool: 'Waiting for a slot in the pool',
  concurrency_key: 'Waiting for another task with the key',
  signal: 'Waiting for the signal',
};

function sensorText({ waits_for: reason, waits_until: until, sensor }) {
  if (sensor?.workflow) return `Waiting for a run of the workflow ${sensor.workflow}`;
  if (sensor?.asset) return `Waiting for an event of the asset ${sensor.asset}`;
  return reason === 'sensor' ? `The condition is not met yet. The next check is at ${times.at(until)}` : '';
}

function reasonText({ waits_for: reason, waits_until: until, ready_at: ready }) {
  if (reason === 'time' && until) return `Waiting until ${times.at(until)}`;
  if (reason === 'time' && ready) return `Starts at ${times.at(ready)}`;
  const [kind, ...name] = reason.split(' ');
  if (name.length && NAMED[kind]) return `${NAMED[kind]} ${name.join(' ')}`;
  return TEXTS[reason] ?? `Waiting for ${reason.replaceAll('_', ' ')}`;
}

/** waitText says why a task or a step waits. */
export function waitText(task) {
  if (!task.waits_for) return '';
  const end = task.sensor?.timeout_at;
  return `${sensorText(task) || reasonText(task)}${end ? `. It times out at ${times.at(end)}` : ''}`;
}
