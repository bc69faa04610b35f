import Modules from '@lucide/svelte/icons/blocks';
import Schedules from '@lucide/svelte/icons/calendar-days';
import Runs from '@lucide/svelte/icons/circle-play';
import Home from '@lucide/svelte/icons/house';
import Queues from '@lucide/svelte/icons/inbox';
import Settings from '@lucide/svelte/icons/settings';
import Tasks from '@lucide/svelte/icons/list-checks';
import Workflows from '@lucide/svelte/icons/workflow';
import { client } from './base/client.svelte.js';
import { route } from './base/route.svelte.js';
import { pages } from './pages.js';

// The graph of a run also needs the workflow.
function readRun(id) {
  const path = `runs/${encodeURIComponent(id)}`;
  return Promise.all([client.early(path), route.query.view === 'graph' && client.early(`${path}/workflow`)]);
}

/**
 * PLACES lists the parts of the web UI in the order of the navigation. The name
 * is the first part of the URL's fragment. key opens the place after G. A place
 * with a parent is not in the navigation. load returns the module of its page.
 * read requests the data of an object before that module is loaded.
 */
export const PLACES = [
  { name: 'home', title: 'Home', icon: Home, load: pages.home, key: 'h' },
  { name: 'runs', title: 'Runs', icon: Runs, load: pages.runs, read: readRun, key: 'r' },
  { name: 'tasks', title: 'Tasks', icon: Tasks, load: pages.tasks, key: 't' },
  { name: 'workflows', title: 'Workflows', icon: Workflows, load: pages.workflows, key: 'w' },
  { name: 'assets', title: 'Assets', load: pages.assets, parent: 'workflows', key: 'a' },
  { name: 'schedules', title: 'Schedules', icon: Schedules, load: pages.schedules, key: 's' },
  { name: 'queues', title: 'Queues', icon: Queues, load: pages.queues, key: 'q' },
  { name: 'modules', title: 'Modules', icon: Modules, load: pages.modules, key: 'm' },
  { name: 'settings', title: 'Settings', icon: Settings, load: pages.settings, key: ',' },
];

/** place returns the place for a section of the URL. */
export const place = (section) => PLACES.find((p) => p.name === section) ?? PLACES[0];
