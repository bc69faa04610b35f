import { client } from '../base/client.svelte.js';
import { shownState } from '../base/states.js';

// The state of several nodes is the first of these states that one of them has.
const WORST = [
  'failure',
  'upstream_failed',
  'revoked',
  'retry',
  'started',
  'received',
  'asks',
  'deferred',
  'pending',
  'rejected',
  'success',
  'approved',
  'answered',
  'skipped',
  'removed',
];

/** courseOf returns the state of each node in a workflow run by name. approvals names the nodes whose answers matter. */
export async function courseOf(id, approvals, signal) {
  const got = await client.get(`runs/${encodeURIComponent(id)}/states`, {}, signal);
  const nodes = new Map();
  for (const [state, names] of Object.entries(got.nodes)) for (const name of names) nodes.set(name, state);
  for (const name of approvals.filter((n) => ['success', 'skipped', 'deferred'].includes(nodes.get(n)))) {
    nodes.set(
      name,
      shownState(await client.get(`runs/${encodeURIComponent(id)}/tasks/${encodeURIComponent(name)}`, {}, signal)),
    );
  }
  return nodes;
}

// Cache of worst by the map of states, which is never changed.
const known = new WeakMap();

/** worst returns the state to show for several nodes. */
export function worst(course, names) {
  const groups = known.get(course) ?? new Map();
  known.set(course, groups);
  if (!groups.has(names)) groups.set(names, find(course, names));
  return groups.get(names);
}

function find(course, names) {
  let at = WORST.length;
  let done = 0;
  for (const name of names) {
    const state = course.get(name);
    if (!state) continue;
    const place = WORST.indexOf(state);
    if (place < at) at = place;
    if (place > WORST.indexOf('pending') && state !== 'removed') done++;
  }
  // Some nodes have ended and others are waiting, so the group is running.
  return WORST[at] === 'pending' && done ? 'started' : WORST[at];
}

const SIGNS = {
  success: '✓',
  approved: '✓',
  rejected: '⊘',
  asks: '?',
  failure: '✕',
  failed: '✕',
  upstream_failed: '↑',
  revoked: '■',
  cancelled: '■',
  skipped: '–',
  removed: '–',
  retry: '↻',
  started: '▸',
  received: '▸',
  running: '▸',
  deferred: '…',
};

/** sign returns a symbol for a state, for people who cannot distinguish the colours. */
export const sign = (state) => SIGNS[state] ?? '·';
