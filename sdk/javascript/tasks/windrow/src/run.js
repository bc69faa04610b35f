// Tasks that run tasks, and wait for them without a worker slot.
import { ask, DEFER, REPLACE, SPAWN } from "./host.js";
import { stringify } from "./json.js";
import { current } from "./current.js";
import { duration, milliseconds } from "./duration.js";
import { ended } from "./waits.js";
import { RunError, TimeoutError } from "./errors.js";

const limit = (timeout) => (timeout === undefined ? Infinity : milliseconds(duration(timeout, "timeout")));

const hasOnly = (options, ...names) =>
  typeof options === "object" && Object.keys(options).every((name) => names.includes(name));

/** A child run that a task has started, with its result. */
export class Result {
  #known; // as the host has reported it

  constructor(known) {
    this.id = known.id;
    this.#known = known;
  }
  /** The state, such as "success". It changes only while the task waits. To learn of that, it waits for a moment itself. */
  get state() {
    const { waits } = current(),
      run = this.#known;
    if (!ended(run) && run.knownAt !== waits.count) waits.ask([run], [], 0);
    return run.state;
  }
  /** Reports whether the run has ended, with success or not. */
  ready() {
    return ended({ state: this.state });
  }
  /** Returns the result of the run, and waits for it without a worker slot. */
  get(options = {}) {
    if (!hasOnly(options, "timeout")) throw new TypeError('get accepts only a timeout: get({ timeout: "1h" })');
    const run = this.#known,
      { timeout } = options;
    return current().waits.add({ run, after: limit(timeout) }, () => {
      if (!ended(run)) throw new TimeoutError(`run ${this.id} has not ended within ${timeout}`);
      if (run.state === "success" && !run.error) return run.result ?? null; // the result can be too large
      const { type = "dependency", message = `it is ${run.state}` } = run.error ?? {};
      throw new RunError(`run ${this.id}: ${message}`, { type });
    });
  }
  /** Cancels the run, which can clean up. get waits for that, and throws RunError. This call counts as a wait. */
  revoke() {
    current().waits.ask([], [], 0, { cancel: this.id });
  }
  /** Sends a signal to the only task of the run, like sendSignal. */
  signal(name, content) {
    sendSignal(this.id, name, content);
  }
}

/** Sends a signal to another task. This call counts as a wait, and throws RunError if that task has ended. */
export function sendSignal(id, name, content = null) {
  current().waits.ask([], [], 0, { send: { to: id, name, value: content } });
}

/** Starts a run. */
export function start(canvas) {
  const { host, waits } = current();
  return new Result({ id: ask(host, SPAWN, stringify(canvas)), state: "queued", knownAt: waits.count });
}

/** Waits without a worker slot, for a duration or until a Date. */
export function sleep(time) {
  const { host, waits } = current();
  host.noteSleep?.(time);
  const after = time instanceof Date ? Math.max(0, time - Date.now()) : milliseconds(duration(time, "sleep"));
  if (Number.isNaN(after)) throw new TypeError("sleep has received an invalid Date");
  return waits.add({ after }, () => {});
}

/** Waits for a signal to this task without a worker slot, and returns its content, or true if it has none. */
export function waitFor(name, options = {}) {
  if (typeof name !== "string" || !hasOnly(options, "timeout", "default")) {
    throw new TypeError(
      'waitFor accepts the name of a signal and two options: waitFor("paid", { timeout: "1h", default: null })',
    );
  }
  return current().waits.add({ signal: name, after: limit(options.timeout) }, (signal) => {
    if (signal) return signal.value ?? true;
    if ("default" in options) return options.default;
    throw new TimeoutError(`the task has waited ${options.timeout} for the signal ${name}`);
  });
}

/**
 * Ends the attempt, and calls the function again when all the runs have ended or the time is over. Use it to check
 * something now and then. context.state has the state in the next call, and context.runs the runs.
 */
export function defer({ state = null, after, runs = [] } = {}) {
  if (!runs.length && after === undefined)
    throw new TypeError('defer needs something to wait for: set runs, or after such as "10m"');
  const data = {
    state: { state },
    ...(runs.length && { wait: runs.map((run) => run.id) }),
    ...(after !== undefined && { after: duration(after, "after") }),
  };
  return current().suspend({ operation: DEFER, data });
}

/** Ends the attempt, and makes the result or failure of a canvas that of the task. */
export const replace = (canvas) => current().suspend({ operation: REPLACE, data: canvas });
