// Values that outlive a task, such as cursors and counters.
import { ask, CHANGE, COMMIT, GET } from "./host.js";
import { parse, stringify } from "./json.js";
import { current } from "./current.js";
import { duration } from "./duration.js";
import { HostError, Retry } from "./errors.js";

const CONFLICT = -12;

/** Values that all tasks with the same name share, in all their runs. Changes take effect together with the result. */
class State {
  #shared;
  constructor(shared) {
    this.#shared = shared;
  }
  /** The values that all tasks of the namespace share. */
  get shared() {
    return shared;
  }
  get(key, otherwise = null) {
    const text = this.#read(key);
    return text ? parse(text) : otherwise;
  }
  has(key) {
    return this.#read(key) !== "";
  }
  #read(key) {
    return ask(current().host, GET, JSON.stringify({ key, shared: this.#shared }));
  }
  /** Sets a key to any value that can be converted to JSON. */
  set(key, value, { ttl } = {}) {
    this.#change({ key, value: value ?? null }, ttl);
  }
  /** Adds a whole number. A new key starts at 0. */
  add(key, number = 1, { ttl } = {}) {
    if (!Number.isSafeInteger(number)) throw new TypeError(`state.add accepts whole numbers, not ${number}`);
    if (number) this.#change({ key, add: number }, ttl);
  }
  /** Deletes a key, if it exists. */
  delete(key) {
    this.#change({ key, delete: true });
  }
  #change(change, ttl) {
    ask(
      current().host,
      CHANGE,
      stringify({ ...change, shared: this.#shared, ...(ttl !== undefined && { ttl: duration(ttl, "ttl") }) }),
    );
  }
  /** Makes all changes of this attempt take effect now. They stay, even if the attempt fails later. */
  commit() {
    try {
      ask(current().host, COMMIT);
    } catch (error) {
      if (error instanceof HostError && error.code === CONFLICT)
        throw new Retry(error.message, { type: "state_conflict" });
      throw error;
    }
  }
}

const shared = new State(true);
export const state = new State(false);
