// Runs one attempt of a task and reports its outcome to the host.
import { ask, CANCELLED, FAIL, LOG, OUTPUT, REMAINING, WAIT } from "./host.js";
import { stringify } from "./json.js";
import {
  Cancelled,
  Fatal,
  InvalidArguments,
  InvalidResult,
  Skip,
  SoftTimeout,
  failure,
  lineOf,
  trace,
} from "./errors.js";
import { argumentsOf } from "./input.js";
import { loadFiles, offerFiles } from "./files.js";
import { Waits } from "./waits.js";
import { tasks } from "./task.js";
import { within } from "./current.js";

/** One attempt at a task. */
export class Attempt {
  #end; // settles the promise of the outcome
  #waits;
  #files;
  #unstarted;
  #abort; // controls the signal of the time limit
  #isAborted = false; // by a cancellation
  #isTimedOut = false;
  isCancelled = false; // the function has received Cancelled

  constructor(host, call) {
    this.host = host;
    this.call = call;
  }

  /** The bytes of each file, by name. */
  get files() {
    return (this.#files ??= new Map());
  }

  /** The canvases that the task has built but not used yet, each with an error that knows its line. */
  get unstarted() {
    return (this.#unstarted ??= new Map());
  }

  get waits() {
    return (this.#waits ??= new Waits(this));
  }

  /** A signal that aborts at the time limit, or when the running code is cancelled. */
  get signal() {
    if (!this.#abort) {
      this.#abort = new AbortController();
      this.renewLimit();
    }
    return this.#abort.signal;
  }

  /** Starts the timer of the signal. Each wait renews the time limit. */
  renewLimit() {
    if (this.#isAborted || this.#abort?.signal.aborted) this.#abort = undefined;
    this.#isAborted = false;
    if (!this.#abort) return;
    clearTimeout(this.limit);
    const abort = () => this.#abort.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError"));
    this.limit = setTimeout(abort, Math.min(Number(ask(this.host, REMAINING)), 2 ** 31 - 1)).unref();
  }

  /** Throws Cancelled if the running code must clean up now. It does so only once. */
  throwIfCancelled() {
    if (this.#acknowledge()) throw new Cancelled("the task was cancelled");
  }

  #acknowledge() {
    const cause = !this.isCancelled && ask(this.host, CANCELLED);
    if (!cause) return false;
    ask(this.host, CANCELLED, cause);
    this.isCancelled = true;
    this.#isTimedOut = cause === "timeout";
    return true;
  }

  /** Aborts the signal at a cancellation. That counts as received only once the function looks at the signal: it may no longer use it. */
  #abortIfCancelled() {
    if (!this.#abort || this.#isAborted || this.isCancelled || !ask(this.host, CANCELLED)) return false;
    const { signal } = this.#abort,
      reason = new Cancelled("the task was cancelled");
    for (const [name, value] of Object.entries({ aborted: true, reason })) {
      const get = () => {
        this.#acknowledge();
        return value;
      };
      Object.defineProperty(signal, name, { get });
    }
    this.#isAborted = true;
    clearTimeout(this.limit);
    signal.dispatchEvent(new Event("abort"));
    return true;
  }

  /** Runs the task. It returns 0 after success and 1 after a failure. With strict, unknown properties are errors. */
  async run({ strict = false } = {}) {
    try {
      const task = tasks.get(this.call.task);
      if (!task) throw new Fatal(`this module has no task ${JSON.stringify(this.call.task)}`, { type: "unknown_task" });
      const args = argumentsOf(this.call, task.options.params, strict);
      if (this.call.files) loadFiles(this.host, this.files);
      let result = within(this, () => task.handler(...args));
      if (!this.suspension && typeof result?.then === "function") result = await this.#outcome(result);
      if (this.suspension) this.#settle();
      else this.#finish(result);
      if (this.call.files) offerFiles(this.host, this.files);
      return 0;
    } catch (error) {
      // A last wait stores the clean-up's changes of the state, which a failure would drop.
      const keepsState = error instanceof Cancelled && this.isCancelled && !this.#isTimedOut;
      if (keepsState) this.host.call(WAIT, JSON.stringify({ runs: [], signals: [], after: "1ms", cancelled: true }));
      return fail(this.host, error);
    }
  }

  /** Reports the result, unless the task has built a map, a chain or another canvas and then dropped it. */
  #finish(result) {
    for (const place of this.#unstarted?.values() ?? []) {
      const fix = "add .delay(), or .delay().get() to wait for its result. Build it only where you start it";
      throw new Fatal(`${lineOf(place)}: this line builds a canvas, but the task never starts it: ${fix}`, {
        type: "invalid_task",
      });
    }
    if (result !== undefined) ask(this.host, OUTPUT, encoded(result));
  }

  /** Returns the result of an async function, or undefined when the attempt is suspended. */
  #outcome(promise) {
    return new Promise((resolve, reject) => {
      this.#end = resolve;
      promise.then(resolve, reject);
    });
  }

  /** Ends the attempt with an operation that lets the task continue later. */
  suspend(suspension) {
    this.suspension = suspension;
    this.#end?.();
    return new Promise(() => {});
  }

  /** Called when the function has nothing to do. It returns false if it has no waits, or if a timer is due. */
  idle(untilTimer = () => Infinity) {
    return !this.suspension && (this.#abortIfCancelled() || Boolean(this.#waits?.advance(untilTimer)));
  }

  #settle() {
    ask(this.host, REMAINING); // the soft time limit cannot interrupt a task that has returned
    try {
      ask(this.host, this.suspension.operation, stringify(this.suspension.data));
    } catch (error) {
      throw new Fatal(`the task cannot wait: ${error.message}`, { type: "invalid_wait" });
    }
  }
}

function encoded(result) {
  let text;
  try {
    text = stringify(result);
  } catch (error) {
    throw new InvalidResult(`the result cannot be converted to JSON: ${error.message}`);
  }
  if (text === undefined) throw new InvalidResult(`the result cannot be converted to JSON: it is a ${typeof result}`);
  return text;
}

/** Reports anything that was thrown, and returns 1. */
export function fail(host, error) {
  const report = failure(error);
  if (!(error instanceof Skip || error instanceof InvalidArguments)) {
    report.trace = trace(error);
    ask(host, LOG, report.trace + "\n");
  }
  if (error instanceof SoftTimeout)
    ask(host, REMAINING); // the host records soft_timeout, as the task knows its limit
  else if (!isMemory(error)) ask(host, FAIL, fitting(report)); // otherwise, the host records out_of_memory with the limit
  return 1;
}

const isMemory = (error) => error?.name === "InternalError" && error.message === "out of memory";

const LIMIT = 4096; // bytes of an encoded failure

/** Encodes a failure within the limit. It removes the middle of the trace, and then of the message. */
function fitting(report) {
  for (;;) {
    const text = JSON.stringify(report),
      over = new TextEncoder().encode(text).length - LIMIT;
    if (over <= 0) return text;
    const longest = report.trace ? "trace" : "message",
      value = report[longest];
    const keep = Math.max(0, Math.floor((value.length - Math.max(over / 4, 1) - 8) / 2));
    report[longest] = keep ? `${value.slice(0, keep)} … ${value.slice(-keep)}`.toWellFormed() : "";
  }
}
