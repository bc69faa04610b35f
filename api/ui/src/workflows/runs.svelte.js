import { client } from '../base/client.svelte.js';
import { paced } from '../base/paced.js';
import { runEnded } from '../base/states.js';
import { changes } from '../base/stream.svelte.js';
import { inZone } from '../base/times.svelte.js';
import { courseOf } from './course.js';
import { byDate } from './dates.js';

// Number of runs on a page.
const PAGE = 40;
// Maximum number of requests for a page. With a filter, a page of the API can
// be short although further ones exist.
const TRIES = 10;
// Number of runs whose nodes are read concurrently.
const ABREAST = 4;

/**
 * Runs holds the newest runs of a workflow by logical date, with the states of
 * their nodes. It reads the nodes of finished runs once, and those of other runs
 * again after changes.
 */
export class Runs {
  /** dates lists {at, run, tries}, oldest date first. */
  dates = $state.raw([]);
  /** zone formats the dates. */
  zone = $derived(inZone(this.dates.at(-1)?.run.timezone));
  /** courses maps run ids to maps from node names to states. */
  courses = $state.raw(new Map());
  /** items lists the runs that were read, newest first. */
  items = $state.raw([]);
  loading = $state(true);
  fault = $state('');
  /** more is true if there are older runs. */
  more = $state(false);
  #want = PAGE;
  #approvals; // names of steps, once the states of the nodes are wanted

  #changed = new Set();
  #abort = new AbortController();

  constructor(workflow) {
    this.workflow = workflow;
  }

  /** start follows changes until the returned function is called. */
  start() {
    this.#abort = new AbortController();
    this.touch();
    const off = changes.on({
      events: (list) => {
        const ids = list.flatMap((s) => s.runs ?? []);
        for (const id of ids) this.#changed.add(id);
        if (ids.length) this.touch();
      },
      reset: () => {
        this.courses = new Map();
        this.touch();
      },
    });
    return () => {
      off();
      this.#abort.abort();
    };
  }

  touch = paced(() => this.#read());

  /** detail also reads the states of the steps, from now on. */
  detail(plan) {
    this.#approvals = [...plan.nodes.values()].filter((n) => n.kind === 'approve').map((n) => n.name);
    this.touch();
  }

  /** extend reads older runs, too. */
  extend() {
    this.#want += PAGE;
    this.loading = true;
    this.touch();
  }

  async #read() {
    const { signal } = this.#abort;
    if (signal.aborted) return;
    try {
      const items = [];
      let cursor;
      for (let i = 0; i < TRIES && items.length < this.#want && (cursor || !i); i++) {
        const page = await client.get(
          'runs',
          // With modules, each run also lists its rejected approvals.
          { workflow: this.workflow, modules: 'true', limit: Math.min(this.#want - items.length, 1000), cursor },
          signal,
        );
        items.push(...page.items);
        cursor = page.next_cursor;
      }
      if (signal.aborted) return;
      this.dates = byDate(items);
      // An event names at most 100 runs.
      const ends = new Map(this.items.map((r) => [r.id, r.finished_at]));
      for (const r of items) if (ends.get(r.id) !== r.finished_at) this.#changed.add(r.id);
      this.items = items;
      this.more = Boolean(cursor);
      this.fault = '';
      this.loading = false;
      if (this.#approvals)
        await this.#nodes(
          this.dates.map((d) => d.run),
          signal,
        );
    } catch (f) {
      if (!signal.aborted) this.fault = f.message;
    }
    this.loading = false;
  }

  // The newest runs are visible first.
  async #nodes(runs, signal) {
    // Runs that change from now on are read again the next time.
    const changed = this.#changed;
    this.#changed = new Set();
    const wanted = runs.filter((r) => !this.courses.has(r.id) || changed.has(r.id) || !runEnded(r.state)).reverse();
    const next = async () => {
      for (let r = wanted.shift(); r && !signal.aborted; r = wanted.shift()) {
        const course = await courseOf(r.id, this.#approvals, signal);
        this.courses = new Map(this.courses).set(r.id, course);
      }
    };
    try {
      await Promise.all(Array.from({ length: ABREAST }, next));
    } catch (fault) {
      for (const id of changed) this.#changed.add(id);
      throw fault;
    }
  }
}
