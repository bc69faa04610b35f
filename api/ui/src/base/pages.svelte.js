/** @import { ItemOf } from './api.js' */
import { client } from './client.svelte.js';
import { paced } from './paced.js';

const PAGE = 100;
// Maximum number of displayed items, because every change reads them again.
const MOST = 1000;
// Maximum number of requests for each displayed page. With a filter, a page can
// be empty although further ones are not.
const TRIES = 10;

/**
 * Pages shows the beginning of a list: the first page, and further ones on
 * request. After a change, it reads all of them again.
 * @template {string} Path
 */
export class Pages {
  /** @type {ItemOf<Path>[]} */
  items = $state.raw([]);
  /** more is true if the list continues and more of it can be shown. */
  more = $state(false);
  /** rest is true if the list continues, but nothing more can be shown. */
  rest = $state(false);
  loading = $state(true);
  fault = $state('');
  #path;
  #query = {};
  #want = PAGE;
  #abort;

  /** @param {Path} path */
  constructor(path) {
    this.#path = path;
  }

  /** show reads the list with other filters. */
  show(query = {}) {
    this.#query = query;
    this.#want = PAGE;
    return this.#read();
  }

  /** extend shows another page. */
  extend() {
    this.#want += PAGE;
    return this.#read();
  }

  /** touch reads the list again after a change. */
  touch = paced(() => this.#abort?.signal.aborted || this.#read());

  /** stop cancels the current request for good. */
  stop() {
    this.#abort?.abort();
  }

  async #read() {
    this.#abort?.abort();
    this.#abort = new AbortController();
    const signal = this.#abort.signal;
    this.loading = true;
    try {
      const [items, on] = await pages(this.#path, this.#query, this.#want, signal);
      if (signal.aborted) return;
      this.items = items;
      this.more = on && this.#want < MOST;
      this.rest = on && !this.more;
      this.fault = '';
    } catch (fault) {
      if (signal.aborted) return;
      this.fault = fault.message;
    }
    this.loading = false;
  }
}

/**
 * pages reads the given number of items. It also returns whether the list continues.
 * @returns {Promise<[items: any[], more: boolean]>}
 */
export async function pages(path, query, want, signal) {
  const items = [];
  let cursor;
  let tries = (want / PAGE) * TRIES;
  do {
    const page = await client.exact(path, { ...query, limit: want - items.length, cursor }, signal);
    items.push(...page.items);
    cursor = page.next_cursor;
  } while (cursor && items.length < want && --tries > 0);
  return [items, Boolean(cursor)];
}
