/** @import { PathOf } from '../base/api.js' */
import Calendar from '@lucide/svelte/icons/calendar-days';
import Pause from '@lucide/svelte/icons/pause';
import Play from '@lucide/svelte/icons/play';
import Runs from '@lucide/svelte/icons/list';
import Trash from '@lucide/svelte/icons/trash-2';
import { client } from '../base/client.svelte.js';
import { ask } from '../base/confirm.svelte.js';
import { route } from '../base/route.svelte.js';
import { toasts } from '../base/toasts.svelte.js';

/** @returns {PathOf<'workflows'>} */
const path = (w) => `workflows/${encodeURIComponent(w.name)}`;

async function steer(w, action, done) {
  const post = async (what) => {
    await client.post(`${path(w)}/${what}`, {});
    done();
  };
  try {
    await post(action);
    toasts.show(action === 'pause' ? `Paused ${w.name}. Active runs will continue.` : `Resumed ${w.name}`, {
      undo: () => post(action === 'pause' ? 'resume' : 'pause'),
    });
  } catch (fault) {
    toasts.fail(fault);
  }
}

function remove(w, done) {
  ask({
    title: `Delete ${w.name}?`,
    text: 'This deletes all versions of the workflow, and its schedule. Finished runs are kept until they expire.',
    command: `windrow workflow delete ${w.name}`,
    action: 'Delete',
    danger: true,
    run: async () => {
      await client.remove(path(w));
      toasts.show(`Deleted ${w.name}`);
      done();
    },
  });
}

/** workflowActions returns the menu of a workflow. done is called after a change, gone after its end. */
export const workflowActions = (w, done, gone = done) => [
  w.paused
    ? { text: 'Resume', icon: Play, run: () => steer(w, 'resume', done) }
    : { text: 'Pause', icon: Pause, run: () => steer(w, 'pause', done) },
  { text: 'All runs', icon: Runs, href: route.href('runs', '', { workflow: w.name }) },
  { text: 'Schedule and backfills', icon: Calendar, href: route.href('workflows', w.name, { view: 'schedule' }) },
  { text: 'Delete', icon: Trash, danger: true, run: () => remove(w, gone) },
];
