import { client } from './client.svelte.js';
import { sse } from './sse.js';

// Time in milliseconds for which events are collected before they are shown.
const GATHER = 120;
// A hidden page closes its connection after this time in milliseconds, because
// a browser opens only six to one node. When the page is shown again, it
// continues at the same event.
const HIDDEN = 20_000;
// Time in milliseconds after which a new view is complete.
const SETTLED = 1000;

/**
 * Stream follows /v1/events like an EventSource. It connects when the first
 * listener is added, and disconnects without listeners. It reconnects
 * automatically and continues after the last event.
 */
export class Stream {
  /** 'idle', 'connecting', 'live', 'paused' (the page is hidden) or 'lost'. */
  state = $state('idle');
  #query;
  #listeners = new Set();
  #last = '';
  #waiting = [];
  #timer;
  #abort;
  #hidden;

  /** query selects the events, for example {summary: '1s'} or {run: id}. */
  constructor(query = {}) {
    this.#query = query;
  }

  /**
   * on adds a listener. events(list) receives new events. reset() is called
   * when everything must be read again.
   */
  on(listener) {
    this.#listeners.add(listener);
    if (this.#listeners.size === 1) this.#open();
    return () => {
      this.#listeners.delete(listener);
      if (!this.#listeners.size) this.#close();
    };
  }

  /** start connects again, from now on or after the last event. */
  start(resume = false) {
    this.#abort?.abort();
    if (!this.#listeners.size) return;
    if (!resume) {
      this.#last = '';
      this.#waiting = [];
    }
    this.#abort = new AbortController();
    this.state = 'connecting';
    this.#run(this.#abort.signal);
  }

  /** refresh lets all listeners read again, because some actions have no event. */
  refresh() {
    this.#tell('reset');
  }

  #open() {
    document.addEventListener('visibilitychange', this.#watch);
    this.start();
  }

  #close() {
    document.removeEventListener('visibilitychange', this.#watch);
    clearTimeout(this.#hidden);
    this.#abort?.abort();
    this.state = 'idle';
  }

  #watch = () => {
    clearTimeout(this.#hidden);
    if (document.hidden) this.#hidden = setTimeout(() => this.#pause(), HIDDEN);
    else if (this.state === 'paused') this.start(true);
  };

  #pause() {
    this.#abort?.abort();
    this.state = 'paused';
  }

  async #run(signal) {
    for (let wait = 250; !signal.aborted; wait = Math.min(wait * 2, 5000)) {
      try {
        const headers = this.#last ? { 'Last-Event-ID': this.#last } : {};
        const answer = await client.fetch('events', { query: this.#query, headers, signal });
        // A new stream does not contain the changes between the first requests of
        // a view and its own start. Reading everything again at once would delay
        // the first view. After a lost connection, views repeat the requests that failed.
        if (!this.#last || this.state === 'lost') setTimeout(() => signal.aborted || this.#tell('reset'), SETTLED);
        this.state = 'live';
        wait = 125;
        for await (const m of sse(answer.body)) {
          if (signal.aborted) return;
          this.#take(m);
        }
      } catch {
        if (signal.aborted) return;
      }
      if (!signal.aborted) this.state = client.refused ? 'connecting' : 'lost';
      if (client.refused) return; // a new token starts the stream again
      await new Promise((done) => setTimeout(done, wait));
    }
  }

  #take({ id, type, data }) {
    if (id) this.#last = id;
    if (type === 'reset') return this.#tell('reset');
    if (!data) return;
    this.#waiting.push(JSON.parse(data));
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#tell('events', this.#waiting.splice(0));
    }, GATHER);
  }

  #tell(what, ...args) {
    for (const l of this.#listeners) l[what]?.(...args);
  }
}

/**
 * changes reports once a second what has changed: {queues, tasks, runs}. Lists
 * use it, because single events would be too many for a browser.
 */
export const changes = new Stream({ summary: '1s' });
