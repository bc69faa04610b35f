import { client } from './client.svelte.js';
import { Live } from './live.svelte.js';
import { times } from './times.svelte.js';

/**
 * overview answers "is anything wrong?". It has the open failures of any age, and counts for the chosen time range. Home, the
 * health in the top bar and "Needs you" use it.
 */
export const overview = new Live((signal) => client.get('overview', times.query, signal), { every: 10_000, wakes: (s) => s.tasks?.failure || s.runs?.length });

/** isUnused reports whether an overview has nothing to show. */
export const isUnused = (o) => !o.waiting && !o.running && !o.failures.length && !Object.values(o.ended).some(Boolean);
