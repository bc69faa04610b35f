/** @import { PathOf, Run, RunNode, RunTask } from '../base/api.js' */
import { SvelteMap } from 'svelte/reactivity';
import { client } from '../base/client.svelte.js';
import { paced } from '../base/paced.js';
import { ended } from '../base/states.js';
import { Stream } from '../base/stream.svelte.js';
import { earlierAttempts } from './timeline.js';

const PAGE = 1000;
// Number of tasks that are shown of a canvas run. It can have 250,000.
const MOST = 5000;
// Number of maps whose items are read, and how many of them at a time.
const MAPS = 24;
// Number of steps whose earlier attempts are read.
const RETRIED = 50;
const ABREAST = 3;
const EVERY = 2000; // milliseconds

/** RunView holds a run with its tasks, and follows it until it has ended. */
export class RunView {
  /** @type {Run & {partial: boolean}} */
  run = $state.raw();
  /** @type {RunTask[]} tasks lists the run's tasks with their names as node. */
  tasks = $state.raw([]);
  /** bundles holds the items of maps by the name of their step: {count, failed}. */
  bundles = new SvelteMap();
  /** earlier holds the earlier attempts of steps by the id of their current task, as lists of {state, from, to}. */
  earlier = new SvelteMap();
  fault = $state('');
  /** missing is true if the run does not exist. */
  missing = $state(false);
  #asked = 0; // number of requests
  #shown = 0; // the request whose response is shown
  #attemptsRead = new Map(); // for each task, the attempt and state at which earlier was read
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
      /** @type {PathOf<'runs'>} */
      const path = `runs/${encodeURIComponent(this.#id)}`;
      const { tasks, ...run } = await client.exact(path, {}, signal);
      const [list, partial] = tasks
        ? [Object.entries(tasks).map(([node, t]) => ({ node, ...t }))]
        : await this.#long(path, signal);
      if (signal.aborted || asked < this.#shown) return;
      this.#shown = asked;
      for (const t of list) if (this.bundles.get(t.node)?.of !== t.task_id) this.bundles.delete(t.node); // the step was retried
      [this.run, this.tasks, this.fault] = [{ ...run, partial }, list, ''];
      await Promise.all([this.#maps(signal), this.#attempts(signal)]);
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
    await readEach(wanted, signal, async (t) => this.bundles.set(t.node, bundle(await this.#step(t, signal))));
  }

  // A task has its automatic retries, and a step has the tasks that a manual retry has replaced.
  async #attempts(signal) {
    const replaced = this.run.workflow && this.run.cleared;
    const retried = (t) => t.attempt > 1 || t.state === 'retry';
    const progress = (t) => `${t.attempt} ${t.state}`;
    // A step that was retried manually has a higher id than the others.
    const wanted = this.tasks
      .filter((t) => !t.callback && (replaced || retried(t)))
      .sort((a, b) => b.task_id.localeCompare(a.task_id))
      .slice(0, RETRIED)
      .filter((t) => this.#attemptsRead.get(t.task_id) !== progress(t));
    await readEach(wanted, signal, async (t) => {
      const step = replaced ? await this.#step(t, signal) : {};
      const task = retried(t) ? await client.get(`tasks/${encodeURIComponent(t.task_id)}`, {}, signal) : t;
      this.earlier.set(t.task_id, earlierAttempts(task, step.earlier));
      this.#attemptsRead.set(t.task_id, progress(t));
    });
  }

  #step(t, signal) {
    return client.get(`runs/${encodeURIComponent(this.#id)}/tasks/${encodeURIComponent(t.node)}`, {}, signal);
  }
}

// Calls read for each task, a few at a time. If it fails, the step is shown without these details.
async function readEach(tasks, signal, read) {
  const waiting = [...tasks];
  const work = async () => {
    while (waiting.length && !signal.aborted) await read(waiting.shift()).catch(() => {});
  };
  await Promise.all(Array.from({ length: ABREAST }, work));
}

// A map of workflows has runs instead of items. Their number is only final at its end, and before a retry.
/** @param {RunNode} step */
function bundle({ task_id: of, state, items, runs, earlier }) {
  return {
    of,
    count: items?.total ?? (ended(state) && !earlier ? runs?.length : undefined),
    failed: items?.failed,
    ended: ended(state),
  };
}
