import { client } from './client.svelte.js';
import { Live } from './live.svelte.js';
import { route } from './route.svelte.js';
import { times } from './times.svelte.js';

// Only two places show the numbers of all states.
const changed = (s) => s.tasks?.failure || s.runs?.length || (s.tasks && ['home', 'tasks'].includes(route.section));

/**
 * overview answers "is anything wrong?". It has the open failures of any age, and counts for the chosen time range. Home, the
 * health in the top bar and "Needs you" use it.
 */
export const overview = new Live((signal) => client.get('overview', times.query, signal), {
  every: 10_000,
  wakes: changed,
});

/** isUnused reports whether an overview has nothing to show. */
export const isUnused = (o) => !o.waiting && !o.running && !o.failures.length && !Object.values(o.ended).some(Boolean);

/** LISTED is the length at which the server cuts each list of an overview. */
export const LISTED = 50;

/** lengthOf formats the length of such a list. */
export const lengthOf = (list) => `${list.length}${list.length < LISTED ? '' : '+'}`;
