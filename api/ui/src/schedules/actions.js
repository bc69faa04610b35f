/** @import { PathOf } from '../base/api.js' */
import Pause from '@lucide/svelte/icons/pause';
import Pencil from '@lucide/svelte/icons/pencil';
import Play from '@lucide/svelte/icons/play';
import Resume from '@lucide/svelte/icons/step-forward';
import Trash from '@lucide/svelte/icons/trash-2';
import { ABSENT, client } from '../base/client.svelte.js';
import { ask } from '../base/confirm.svelte.js';
import { overview } from '../base/overview.svelte.js';
import { route } from '../base/route.svelte.js';
import { toasts } from '../base/toasts.svelte.js';

/** @returns {PathOf<'schedules'>} */
const path = (s) => `schedules/${encodeURIComponent(s.name)}`;

/** ownedBy returns the workflow whose definition contains the schedule, or undefined. */
export const ownedBy = (s) => (s.definition.workflow === s.name ? s.name : undefined);

export async function trigger(s, done) {
  try {
    const { id } = await client.post(`${path(s)}/trigger`, {});
    toasts.show(`Started ${s.name}`, { link: { href: route.href('runs', id), text: 'Open run' } });
    overview.touch();
    done();
  } catch (fault) {
    toasts.fail(fault);
  }
}

async function steer(s, action, done) {
  const post = async (what) => {
    await client.post(`${path(s)}/${what}`, {});
    done();
  };
  try {
    await post(action);
    toasts.show(action === 'pause' ? `Paused ${s.name}. Active runs will continue.` : `Resumed ${s.name}`, {
      undo: () => post(action === 'pause' ? 'resume' : 'pause'),
    });
  } catch (fault) {
    toasts.fail(fault);
  }
}

const remove = (s, done) =>
  ask({
    title: `Delete the schedule ${s.name}?`,
    text: 'It will start no more runs. Active runs will continue.',
    command: `windrow schedule delete ${s.name}`,
    action: 'Delete',
    danger: true,
    run: async () => {
      await client.remove(path(s), s.version);
      const undo = async () => {
        await client.put(path(s), s.definition, ABSENT);
        if (s.paused) await client.post(`${path(s)}/pause`, {});
        done();
      };
      toasts.show(`Deleted ${s.name}`, { undo });
      done();
    },
  });

/** scheduleActions returns the menu of a schedule. onedit opens its form. */
export const scheduleActions = (s, done, onedit) => [
  { text: 'Run now', icon: Play, run: () => trigger(s, done) },
  s.paused
    ? { text: 'Resume', icon: Resume, run: () => steer(s, 'resume', done) }
    : { text: 'Pause', icon: Pause, run: () => steer(s, 'pause', done) },
  ownedBy(s)
    ? { text: 'Edit in the workflow', icon: Pencil, href: route.href('workflows', s.name, { view: 'schedule' }) }
    : { text: 'Edit', icon: Pencil, run: () => onedit(s) },
  !ownedBy(s) && { text: 'Delete', icon: Trash, danger: true, run: () => remove(s, done) },
];
