import { client } from '../base/client.svelte.js';
import { ask } from '../base/confirm.svelte.js';
import { brief, many } from '../base/format.js';
import { overview } from '../base/overview.svelte.js';
import { route } from '../base/route.svelte.js';
import { changes } from '../base/stream.svelte.js';
import { toasts } from '../base/toasts.svelte.js';

// Number of tasks that a preview names.
const NAMED = 8;

// Number of lines of a failed attempt's log that a preview shows.
const LOG_LINES = 30;

// The two ways to retry a durable function that has waited or committed.
const RESUME = {
  label: 'Resume from the last wait or commit, with the old code',
  flag: '--resume',
  body: { resume: true },
};
const FROM_START = {
  label: 'Start over from the beginning, repeating all completed steps',
  flag: '--from-start',
  body: { from_start: true },
};

const quoted = (value) => (/^[\w.:=-]+$/.test(value) ? value : JSON.stringify(value));

// Returns the filters of a request as flags of the command line.
function flags({ labels = {}, ...filter }) {
  const all = [...Object.entries(filter), ...Object.entries(labels).map(([k, v]) => ['label', `${k}=${v}`])];
  return all
    .filter(([, v]) => v)
    .map(([k, v]) => `--${k.replaceAll('_', '-')} ${quoted(v)}`)
    .join(' ');
}

/**
 * retryTasks runs failed tasks again after a preview. which is {ids}, {cause} or
 * other filters of POST /v1/tasks/retry. count can be undefined if nobody has
 * counted them yet. done is called afterwards. choices is set once the server has asked for one.
 */
export function retryTasks(which, count, done, choices) {
  const named = which.ids ? which.ids.map(brief).join(' ') : flags(which);
  const askAgain = (fault) => {
    if (fault.code === 'choice_required') retryTasks(which, count, done, [RESUME, FROM_START]);
    throw fault;
  };
  ask({
    title: count ? `Retry ${many(count, 'task')}?` : 'Retry all open failures that match?',
    text: 'Each one runs again with the same arguments and the current version of the code, as a new task. Workflow steps are retried within their run, along with their downstream steps. For a map, all failed items are retried.',
    preview: async () => {
      const all = await client
        .post('tasks/retry', { ...which, ...(choices && FROM_START.body), dry_run: true })
        .catch(askAgain);
      const running = all.running ? [`Skipped because they are still running: ${many(all.running, 'step')}`] : [];
      if (!all.ids.length) return ['None of them can be retried.', ...running];
      const rest = all.ids.length - NAMED;
      const ids = all.ids.slice(0, NAMED).map(brief).join(', ');
      const others = rest > 0 ? ` and ${all.more ? 'more than ' : ''}${many(rest, 'other')}` : '';
      const least = all.more ? 'At least ' : '';
      const runs = all.runs?.length && `${least}${many(all.runs.length, 'workflow run')} will continue`;
      const items = all.items && `${least}${many(all.items, 'map item')} will run again`;
      return [
        ids + others,
        which.since && 'The time range applies to when they failed',
        runs,
        items,
        ...running,
        choices && 'Some are durable functions that have waited or committed. Choose how to retry those:',
      ].filter(Boolean);
    },
    command: `windrow task retry ${named}`,
    choices,
    action: 'Retry',
    run: async (choice) => {
      report(`Retried ${many(await retryAll({ ...which, ...choice?.body }).catch(askAgain), 'task')}`, {
        href: route.href('tasks', '', { state: '', cause: '', open: '', q: '' }),
        text: 'Show',
      });
      done?.();
    },
  });
}

// The server retries a part of the tasks in each request. Those that fail again in the meantime must not run a third time.
async function retryAll(which) {
  let sum = 0;
  let got;
  const start = performance.now();
  do {
    got = await client.post(
      'tasks/retry',
      got && !(Date.parse(which.until) < Date.now())
        ? { ...which, until: `${Math.ceil(performance.now() - start)}ms` }
        : which,
    );
    sum += got.retried;
  } while (got.more && got.retried && !which.ids);
  return sum;
}

/** retryTask runs a failed task again and opens the new one. For a durable function, it first asks how. */
export async function retryTask(task) {
  try {
    await sendRetry(task, {});
  } catch (fault) {
    if (fault.code === 'choice_required') askHowToRetry(task);
    else toasts.fail(fault);
  }
}

async function sendRetry(task, body) {
  const got = await client.post(`tasks/${encodeURIComponent(task.id)}/retry`, body);
  if (got.run_id) {
    report(`Retried ${got.nodes?.join(', ') || task.task} in its run`, {
      href: route.href('runs', got.run_id),
      text: 'Open run',
    });
  } else {
    report(`Retried ${task.task} as ${brief(got.id)}${got.version ? `, with version ${got.version}` : ''}`);
    route.go('tasks', got.id);
  }
}

// Without a resume point of its own, the task is the child or a sibling of a durable function that would run again.
function askHowToRetry(task) {
  const point = task.resume_point;
  const resumable = !point || Date.parse(point.until) > Date.now();
  ask({
    title: `Retry ${task.task}?`,
    text: `${point ? 'This function' : 'Another task that would run again'} has already waited or committed. A retry does not undo what its error handlers and finally blocks have done.`,
    preview: point && resumable && (() => describeResumePoint(task, point)),
    choices: resumable ? [RESUME, FROM_START] : [FROM_START],
    command: `windrow task retry ${brief(task.id)}`,
    action: 'Retry',
    run: (choice) => sendRetry(task, choice.body),
  });
}

async function describeResumePoint(task, point) {
  // The stack and the log are left out if the user may not read them.
  const stack = point.waited && (await client.get(`tasks/${encodeURIComponent(task.id)}/stack`).catch(() => undefined));
  const frame = stack?.frames?.at(-1);
  const log = await lastLogLines(task).catch(() => []);
  return [
    point.committed
      ? 'It would resume right after its last exactly_once commit'
      : 'It would resume at its last wait, which returns the same value as before',
    frame && `Last wait: ${frame.file}:${frame.line} in ${frame.function}${frame.code ? `: ${frame.code}` : ''}`,
    point.started_children && 'It has started other tasks. Any that come after the resume point would be started again',
    ...log.map((line) => `Log: ${line}`),
    `Then it failed with ${task.error.type}: ${task.error.message.split('\n')[0]}`,
  ].filter(Boolean);
}

async function lastLogLines({ id, attempt }) {
  const answer = await client.fetch(`tasks/${encodeURIComponent(id)}/logs`, { query: { attempt } });
  return (await answer.text()).split('\n').filter(Boolean).slice(-LOG_LINES);
}

/** dismiss removes failures from Home after a question. which is {ids} or {cause, last_at}. */
export function dismiss(which, count, done) {
  ask({
    title: `Dismiss ${many(count, 'failure')}?`,
    text: 'Nothing runs again. Dismissed failures no longer appear on Home. You can still find and retry them under Tasks.',
    command: `windrow task dismiss ${which.ids ? which.ids.map(brief).join(' ') : `--cause ${which.cause}`}`,
    action: 'Dismiss',
    run: async () => {
      let sum = 0;
      for (let got = { more: true }; got.more; sum += got.dismissed) got = await client.post('tasks/dismiss', which);
      report(`Dismissed ${many(sum, 'failure')}`);
      done?.();
    },
  });
}

/** revokeTasks stops tasks that have not ended, after a question. */
export function revokeTasks(list, done) {
  // Terminating would skip the clean-up of a function that has waited.
  const cleansUp = list.some((t) => t.resumes || t.state === 'deferred');
  const terminate = !cleansUp && list.some((t) => t.state === 'started' || t.state === 'received');
  const effect = terminate
    ? 'Running tasks will be stopped immediately, without cleanup, and their progress will be lost.'
    : 'Running tasks continue until they finish or reach their next wait. Paused durable functions are cancelled and can clean up.';
  ask({
    title: `Revoke ${list.length === 1 ? list[0].task : many(list.length, 'task')}?`,
    text: `${effect} ${list.some((t) => t.run_id) ? 'This also affects the later steps of its run. ' : ''}This can't be undone. To run a task later, submit it again.`,
    command: `windrow task revoke ${terminate ? '--terminate ' : ''}${list.map((t) => brief(t.id)).join(' ')}`,
    action: 'Revoke',
    danger: true,
    run: async () => {
      await Promise.all(list.map((t) => client.post(`tasks/${encodeURIComponent(t.id)}/revoke`, { terminate })));
      report(`Revoked ${many(list.length, 'task')}`);
      done?.();
    },
  });
}

function report(text, link) {
  toasts.show(text, { link });
  overview.refresh();
  changes.refresh();
}
