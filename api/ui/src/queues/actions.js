/** @import { PathOf } from '../base/api.js' */
import Drain from '@lucide/svelte/icons/log-out';
import Pause from '@lucide/svelte/icons/pause';
import Play from '@lucide/svelte/icons/play';
import Purge from '@lucide/svelte/icons/trash-2';
import { client } from '../base/client.svelte.js';
import { ask } from '../base/confirm.svelte.js';
import { brief, count, many } from '../base/format.js';
import { overview } from '../base/overview.svelte.js';
import { toasts } from '../base/toasts.svelte.js';

/** @returns {PathOf<'queues'>} */
const path = (queue) => `queues/${encodeURIComponent(queue.name)}`;

// Does something that can be undone, without a question.
async function act(url, text, undoURL, done) {
  const run = async (to) => {
    await client.post(to, {});
    done();
    overview.touch();
  };
  try {
    await run(url);
    toasts.show(text, { undo: () => run(undoURL) });
  } catch (fault) {
    toasts.fail(fault);
  }
}

/** queueActions returns the menu of a queue. */
export function queueActions(queue, done) {
  const pause = `${path(queue)}/pause`;
  const resume = `${path(queue)}/resume`;
  return [
    queue.paused
      ? { text: 'Resume', icon: Play, run: () => act(resume, `Resumed ${queue.name}`, pause, done) }
      : {
          text: 'Pause',
          icon: Pause,
          run: () => act(pause, `Paused ${queue.name}. Running tasks continue.`, resume, done),
        },
    {
      text: 'Purge',
      icon: Purge,
      danger: true,
      disabled: !queue.pending && !queue.scheduled,
      run: () => purge(queue, done),
    },
  ];
}

function purge(queue, done) {
  ask({
    title: `Purge ${queue.name}?`,
    text: `This revokes every waiting task in the queue: ready tasks (currently ${count(queue.pending)}), delayed tasks, retries and paused durable functions, including steps of runs. Running tasks will continue. This can't be undone.`,
    command: `windrow queue purge ${queue.name}`,
    action: 'Purge',
    danger: true,
    run: async () => {
      await client.post(`${path(queue)}/purge`, {});
      toasts.show(`Purged ${queue.name}`);
      done();
    },
  });
}

/** replay runs dead letters again: those with the given ids, or all of the queue. */
export function replay(queue, ids, done) {
  const number = ids?.length ?? queue.dead;
  ask({
    title: `Retry ${many(number, 'dead letter')}?`,
    text: 'Each one runs again as a new task with the same arguments and the current version of the code.',
    command: `windrow task retry ${ids ? ids.map(brief).join(' ') : `--queue ${queue.name} --error-type worker_lost`}`,
    action: 'Retry',
    run: async () => {
      const got = await client.post(`${path(queue)}/dead/replay`, ids ? { ids } : {});
      toasts.show(
        `Retried ${many(got.replayed.length, 'dead letter')}${got.more ? '. More are left: retry again.' : ''}`,
      );
      done();
    },
  });
}

/** workerActions returns the menu of a worker. */
export function workerActions(worker, done) {
  const url = `workers/${encodeURIComponent(worker.id)}`;
  if (worker.state === 'lost') return [];
  return [
    worker.drained
      ? {
          text: 'Resume',
          icon: Play,
          run: () => act(`${url}/resume`, `${worker.id} accepts new tasks`, `${url}/drain`, done),
        }
      : {
          text: 'Drain',
          icon: Drain,
          run: () =>
            act(
              `${url}/drain`,
              `${worker.id} will finish its running tasks and accept no new ones`,
              `${url}/resume`,
              done,
            ),
        },
  ];
}
