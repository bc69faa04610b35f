/** @import { Task } from '../base/api.js' */
import { client } from '../base/client.svelte.js';
import { born } from '../base/format.js';
import { paced } from '../base/paced.js';
import { counted } from '../base/states.js';

// Number of tasks in the first request and in later ones.
const FIRST = 100;
const NEXT = 500;
// A search reads all tasks on several cores. So it is repeated only after this many times its duration.
const SEARCH_PAUSE = 15;

/**
 * Tasks is the list of the newest tasks with a filter. It reads further pages
 * while you scroll. After changes, it reads the visible part again.
 */
export class Tasks {
  /** @type {Task[]} Rows, newest first. */
  rows = $state.raw([]);
  loading = $state(true);
  /** more is true if older tasks have not been read yet. */
  more = $state(false);
  /** newer is true if there may be newer tasks above the list. */
  newer = $state(false);
  fault = $state('');
  #filter = {};
  #cursor;
  #abort = new AbortController();
  #first = 0;

  /** show reads the list again. The old rows stay until the new ones have arrived. */
  async show(filter) {
    this.#filter = filter;
    this.#abort.abort();
    this.#abort = new AbortController();
    this.loading = true;
    await this.#try(async (signal) => {
      const page = await this.#page({}, FIRST, signal);
      this.#replace(page);
    });
    if (this.fault && !this.loading) this.rows = []; // they belong to another filter
  }

  /** extend reads the next page unless a request is running. */
  async extend() {
    if (this.loading || !this.more) return;
    this.loading = true;
    await this.#try(async (signal) => {
      const page = await this.#page({ cursor: this.#cursor }, NEXT, signal);
      const known = new Set(this.rows.map((r) => r.id));
      this.rows = this.rows.concat(page.rows.filter((r) => !known.has(r.id)));
      this.#goOn(page);
    });
  }

  /** touch reads the rows from the given one on again, after a change. */
  touch(first = this.#first) {
    this.#first = first;
    this.#refresh();
  }

  #refresh = paced(
    async () => {
      if (this.loading) return this.touch(); // the response may be older than the change
      const { signal } = this.#abort;
      const top = this.rows[this.#first]?.id;
      const from = this.#first && top ? { until: new Date(born(top) + 1).toISOString() } : {};
      this.newer = this.#first > 0;
      try {
        const page = await this.#page(from, FIRST, signal);
        if (signal.aborted) return;
        this.#merge(page, this.#first ? top : '');
        [this.fault, this.more] = ['', Boolean(this.#cursor)];
      } catch {
        // The next change repeats the request, and the frame shows a lost node.
      }
    },
    () => (this.#filter.q ? SEARCH_PAUSE : undefined),
  );

  // Replaces the part of the list that the page covers. Rows that no longer
  // match the filter are missing in the page.
  #merge(page, top) {
    const last = page.cursor ? page.rows.at(-1)?.id : '';
    if (last === undefined) return;
    const overlaps = !this.rows.length || last <= this.rows[0].id;
    if (!top && !overlaps) return this.#replace(page);
    const above = top ? this.rows.filter((r) => r.id > top) : [];
    const below = last ? this.rows.filter((r) => r.id < last) : [];
    const own = top ? page.rows.filter((r) => r.id <= top) : page.rows;
    this.rows = [...above, ...own, ...below];
    if (!below.length) this.#goOn(page);
  }

  #replace(page) {
    this.rows = page.rows;
    this.newer = false;
    this.#goOn(page);
  }

  #goOn(page) {
    this.#cursor = page.cursor;
    this.more = Boolean(page.cursor);
  }

  async #try(read) {
    const { signal } = this.#abort;
    try {
      await read(signal);
      if (signal.aborted) return;
      this.fault = '';
    } catch (fault) {
      if (signal.aborted) return;
      this.fault = fault.message;
      this.more = false;
    }
    this.loading = false;
  }

  // With a filter, a page can be short although further ones exist.
  async #page(from, want, signal) {
    const rows = [];
    let cursor;
    do {
      const page = await client.get(
        'tasks',
        { ...this.#filter, ...from, limit: want, ...(cursor && { cursor }) },
        signal,
      );
      signal.throwIfAborted();
      // A list of one state has the rows that its number counts, unless it asks for a name or a text.
      const { state, task, q } = this.#filter;
      rows.push(...(state && !task && !q ? page.items.filter(counted) : page.items));
      cursor = page.next_cursor;
    } while (cursor && rows.length < want / 2);
    return { rows, cursor };
  }
}
