// The attempt that runs at the moment. In a sandbox there is only one. Package windrow/testing can run several.
import { TaskError } from "./errors.js";

let attempt;
let storage = {
  run(next, callback) {
    attempt = next;
    return callback();
  },
  getStore: () => attempt,
};

/** Replaces the place of the current attempt, for example by an AsyncLocalStorage. */
export const useStorage = (other) => (storage = other);

/** Calls a function as a part of an attempt. */
export const within = (next, callback) => storage.run(next, callback);

/** Returns the current attempt, or undefined outside of a task. */
export const running = () => storage.getStore();

/** Returns the current attempt. */
export function current() {
  const found = running();
  if (found) return found;
  throw new TaskError("this works only in a task: run the function with windrow/testing, or on a node");
}
