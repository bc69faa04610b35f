import { client } from '../base/client.svelte.js';
import { brief, callText, errorText } from '../base/format.js';
import { route } from '../base/route.svelte.js';
import { handled, runState, shownState } from '../base/states.js';
import { PLACES } from '../places.js';

// Number of tasks among the results.
const MOST = 6;
const ID = /^[0-9a-f-]{8,36}$/i;

const fits = (name, text) => name.toLowerCase().includes(text.toLowerCase());

/**
 * Finder finds places, workflows, queues, tasks and runs for the text in the
 * search field. Results are {kind, text, detail, state, href}.
 */
export class Finder {
  results = $state.raw([]);
  busy = $state(false);
  #names;
  #abort;

  /** open reads the names that are searched in the browser. */
  open() {
    this.results = places('');
    this.#names = Promise.all([list('workflows', 'Workflow', 'workflows'), list('queues', 'Queue', 'queues')]).then(
      (all) => all.flat(),
    );
  }

  async find(text) {
    this.#abort?.abort();
    this.#abort = new AbortController();
    const { signal } = this.#abort;
    const found = places(text);
    if (text) found.unshift(allTasks(text));
    this.results = found;
    if (!text) return;
    this.busy = true;
    const parts = await Promise.all([exact(text, signal), this.#named(text), tasks(text, signal)]);
    if (signal.aborted) return;
    const seen = new Set();
    this.results = [...parts.flat(), ...found].filter((r) => !seen.has(r.href) && seen.add(r.href));
    this.busy = false;
  }

  async #named(text) {
    return (await this.#names).filter((r) => fits(r.text, text));
  }
}

const places = (text) =>
  PLACES.filter((p) => fits(p.title, text)).map((p) => ({ kind: 'Go to', text: p.title, href: route.href(p.name) }));

// A failed request only leaves out its results. The top bar shows a lost node.
const quiet = (request) => request.catch(() => []);

const list = (path, kind, section) =>
  quiet(
    client.all(path).then((items) => items.map((i) => ({ kind, text: i.name, href: route.href(section, i.name) }))),
  );

const taskResult = (t) => ({
  kind: 'Task',
  text: callText(t),
  detail: t.error ? handled(t) + errorText(t.error) : brief(t.id),
  state: shownState(t),
  href: route.href('tasks', t.id),
});
const runResult = (r) => ({
  kind: 'Run',
  text: r.workflow || r.kind,
  detail: brief(r.id),
  state: runState(r),
  href: route.href('runs', r.id),
});

// The last result leads to the whole list, unless the first page is known to have all matches.
async function tasks(q, signal) {
  const page = await client.get('tasks', { q, limit: MOST }, signal).catch(() => null);
  const rest = page && !page.next_cursor ? [] : [{ ...allTasks(q), detail: 'There may be more matches' }];
  return [...(page?.items ?? []).map(taskResult), ...rest];
}

const allTasks = (q) => ({ kind: 'Tasks', text: `Search tasks for “${q}”`, href: route.href('tasks', '', { q }) });

// An id can be the whole one or its last characters.
async function exact(text, signal) {
  if (!ID.test(text)) return [];
  const one = (path, result) =>
    quiet(client.get(`${path}/${encodeURIComponent(text)}`, {}, signal).then((got) => [result(got)]));
  return (await Promise.all([one('tasks', taskResult), one('runs', runResult)])).flat();
}
