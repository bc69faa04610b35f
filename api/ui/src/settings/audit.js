import { brief } from '../base/format.js';

// Says in words what an entry of the audit log has changed.

const VERBS = { POST: 'Create', PUT: 'Save', DELETE: 'Delete' };
// Requests whose path does not name the action.
const KNOWN = {
  'POST /v1/tasks': 'Submit task',
  'POST /v1/canvas': 'Submit canvas',
  'POST /v1/tasks/batch': 'Submit tasks',
};
const ID = /^[0-9a-f]{8}-[0-9a-f-]{27}$/;

const one = (kind) => kind.replace(/s$/, '').replaceAll('_', ' ');
const upper = (text) => text.charAt(0).toUpperCase() + text.slice(1).replaceAll('_', ' ');

// Names in a path are encoded, and an invalid one was refused.
function named(part) {
  try {
    const text = decodeURIComponent(part);
    return ID.test(text) ? brief(text) : text;
  } catch {
    return part;
  }
}

// Names and the kinds of their parts alternate, as in runs/ID/tasks/NODE.
const objects = (parts) =>
  parts
    .filter((_, i) => i % 2 === 0)
    .map(named)
    .join(', ');

/** deed returns for example "Pause queue mail" for POST /v1/queues/mail/pause. */
export function deed({ method, path }) {
  const known = KNOWN[`${method} ${path}`];
  if (known) return known;
  const [kind = '', ...rest] = path.replace(/^\/v1\//, '').split('/');
  const verb = VERBS[method] ?? 'Read';
  if (method !== 'POST') return [verb, one(kind), ...rest.map(named)].join(' ');
  if (!rest.length) return `${verb} ${one(kind)}`;
  const action = upper(named(rest.at(-1)));
  return rest.length === 1 ? `${action} ${kind}` : `${action} ${one(kind)} ${objects(rest.slice(0, -1))}`;
}

/**
 * recordsOf returns the text of each record on a page of the log. Their hashes
 * cover the exact text, so it must not be parsed and written again.
 */
export function recordsOf(page) {
  const list = page.slice(page.indexOf('[') + 1, page.lastIndexOf(']'));
  return list ? list.split(/,(?=\{"number":)/) : [];
}
