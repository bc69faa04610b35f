import { paced } from './paced.js';
import { changes } from './stream.svelte.js';

/**
 * Live keeps a value of the API up to date. A component starts it in an effect:
 *
 *   const queues = new Live((signal) => client.get('queues', {}, signal));
 *   $effect(() => queues.start());
 *
 * The effect runs again when the namespace, the token or anything else changes
 * that the function reads before its first await.
 * @template T
 */
export class Live {
  /** @type {T} data is the last response. It stays while a new one is read, and after an error. */
  data = $state.raw();
  fault = $state('');
  /** loading is true until the first response after a start. */
  loading = $state(true);
  #read;
  #every;
  #wakes;
  #abort;
  #timer;
  #asked = 0; // number of requests
  #shown = 0; // the request whose response is shown

  /**
   * every is the polling interval in milliseconds. wakes receives each summary of
   * changes and reports whether to read again at once.
   * @param {(signal: AbortSignal) => Promise<T>} read
   * @param {{every?: number, wakes?: (changes: any) => unknown}} [options]
   */
  constructor(read, { every = 5000, wakes } = {}) {
    this.#read = read;
    this.#every = every;
    this.#wakes = wakes;
  }

  start() {
    this.#abort?.abort();
    this.#abort = new AbortController();
    this.loading = true;
    this.#load(this.#abort.signal);
    const off =
      this.#wakes && changes.on({ events: (list) => list.some(this.#wakes) && this.touch(), reset: this.touch });
    return () => {
      off?.();
      clearTimeout(this.#timer);
      this.#abort.abort();
    };
  }

  /** touch reads the value again after a change. On a busy node, this takes a while. */
  touch = paced(() => this.#load(this.#abort.signal));

  /** refresh reads the value again immediately, after an action of the user. */
  refresh = () => this.#abort && this.#load(this.#abort.signal);

  async #load(signal) {
    if (signal.aborted) return;
    const asked = ++this.#asked;
    try {
      const data = await this.#read(signal);
      if (signal.aborted || asked < this.#shown) return;
      this.#shown = asked;
      this.data = data;
      this.fault = '';
    } catch (fault) {
      if (signal.aborted) return;
      this.fault = fault.message;
    }
    this.loading = false;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.touch, document.hidden ? 10 * this.#every : this.#every);
  }
}
