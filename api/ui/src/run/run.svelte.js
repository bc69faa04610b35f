import { SvelteMap } from 'svelte/reactivity';
import { client } from '../base/client.svelte.js';
import { paced } from '../base/paced.js';
import { ended } from '../base/states.js';
import { Stream } from '../base/stream.svelte.js';

const PAGE = 1000;
// Number of tasks that are shown of a canvas run. It can have 250,000.
const MOST = 5000;
// Number of maps whose items are read, and how many of them at a time.
const MAPS = 24;
const ABREAST = 3;
const EVERY = 2000; // milliseconds

/** RunView holds a run with its tasks, and follows it until it has ended. */
export class RunView {
  run = $state.raw();
  /** tasks lists the run's tasks with their names as node. */
  tasks = $state.raw([]);
  /** bundles holds the items of maps by the name of their step: {count, items: [{state, from, to}]}. */
  bundles = new SvelteMap();
  fault = $state('');
  /** missing is true if the run does not exist. */
  missing = $state(false);
  #asked = 0; // number of requests
  #shown = 0; // the request whose response is shown
  #id;
  #abort = new AbortController();

  constructor(id) {
    this.#id = id;
  }

  start() {
    this.#abort = new AbortController();
    this.touch();
    const off = new Stream({ run: this.#id }).on({ events: this.touch, reset: this.touch });
    // The items of a map have no events in its run.
    const timer = setInterval(() => [...this.bundles.values()].some((b) => !b.ended) && this.touch(), EVERY);
    return () => {
      clearInterval(timer);
      off();
      this.#abort.abort();
    };
  }

  touch = paced(() => this.#read());

  /** refresh reads the run again immediately, after an action of the user. */
  refresh = () => this.#read();

  async #read() {
    const { signal } = this.#abort;
    if (signal.aborted) return;
    const asked = ++this.#asked;
    try {
      const path = `runs/${encodeURIComponent(this.#id)}`;
      const { tasks, ...run } = await client.exact(path, {}, signal);
      const [list, partial] = tasks
        ? [Object.entries(tasks).map(([node, t]) => ({ node, ...t }))]
        : await this.#long(path, signal);
      if (signal.aborted || asked < this.#shown) return;
      this.#shown = asked;
      for (const t of list) if (this.bundles.get(t.node)?.of !== t.task_id) this.bundles.delete(t.node); // the step was retried
      [this.run, this.tasks, this.fault] = [{ ...run, partial }, list, ''];
      await this.#maps(signal);
    } catch (f) {
      if (!signal.aborted) [this.fault, this.missing] = [f.message, f.status === 404];
    }
  }

  // The response for a run with more than 1,000 tasks does not contain them.
  /** @returns {Promise<[tasks: any[], partial: boolean]>} */
  async #long(path, signal) {
    const list = [];
    let cursor;
    do {
      const page = await client.exact(`${path}/tasks`, { limit: PAGE, cursor }, signal);
      list.push(...page.items);
      cursor = page.next_cursor;
    } while (cursor && list.length < MOST);
    return [list, Boolean(cursor)];
  }

  async #maps(signal) {
    const known = (t) => this.bundles.get(t.node)?.of === t.task_id && this.bundles.get(t.node).ended;
    const wanted = this.tasks.filter((t) => t.task === 'windrow.map' && t.runs?.length && !known(t)).slice(0, MAPS);
    const next = async () => {
      for (let t = wanted.shift(); t && !signal.aborted; t = wanted.shift()) {
        try {
          this.bundles.set(
            t.node,
            bundle(
              await client.get(`runs/${encodeURIComponent(this.#id)}/tasks/${encodeURIComponent(t.node)}`, {}, signal),
            ),
          );
        } catch {
          // The map itself is still shown.
        }
      }
    };
    await Promise.all(Array.from({ length: ABREAST }, next));
  }
}

// A map of workflows has runs instead of items. Their number is another one before its end, and after a retry.
function bundle({ task_id: of, state, items, runs, earlier }) {
  const started = (items?.first ?? []).map((x) => x.task).filter((t) => t.started_at);
  return {
    of,
    count: items?.total ?? (ended(state) && !earlier ? runs?.length : undefined),
    ended: ended(state),
    items: started.map((t) => ({
      state: t.state,
      from: Date.parse(t.started_at),
      to: t.finished_at && Date.parse(t.finished_at),
    })),
  };
}
