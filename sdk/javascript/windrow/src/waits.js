// The pending waits of a function. When it has nothing else to do, one WAIT covers all of them.
import { ask, OUTPUT, WAIT } from "./host.js";
import { Cancelled, Fatal, HostError } from "./errors.js";

const OF_ATTEMPT = ["attempt", "deadline", "soft_deadline", "retries", "delivery", "redelivered"];

export const ended = (run) => ["success", "failed", "cancelled", "unknown"].includes(run?.state);

/** The promise of a wait. It is lost while it is only used by races that are over. */
class Pending extends Promise {
  uses = 0;
  isLost = false;

  then(resolved, rejected) {
    this.use(1);
    const next = super.then(resolved, rejected);
    return this.ofSignal ? Object.assign(next, { ofSignal: true, source: this }) : next;
  }

  use(change) {
    const wasLost = this.isLost;
    this.isLost = (this.uses += change) === 0;
    if (this.isLost !== wasLost) this.source?.use(change);
  }
}

/** Lets waits know that they have lost a race. Otherwise they would take signals that nobody receives. */
export function watchRaces() {
  for (const name of ["race", "any"]) {
    const original = Promise[name];
    Promise[name] = function (values) {
      if (!values?.[Symbol.iterator]) return original.call(this, values);
      const all = [...values], waits = all.filter((value) => value instanceof Pending), first = original.call(this, all);
      return waits.length ? first.finally(() => waits.forEach((wait) => wait.use(-1))) : first;
    };
  }
}

export class Waits {
  count = 0; // of WAITs so far
  #attempt;
  #pending = new Set();
  #isCancelled = false;
  #ahead = 0; // milliseconds by which the host has ended waits before this clock would

  constructor(attempt) {
    this.#attempt = attempt;
  }

  #now() {
    return performance.now() + this.#ahead;
  }

  /** Waits for a run, a signal or milliseconds. Then it returns what finish returns, which receives the signal. */
  add({ run, signal, after = Infinity }, finish) {
    const wait = { run, signal, finish, at: this.#now() + after, since: this.count, place: new Error().stack };
    wait.promise = new Pending((resolve, reject) => Object.assign(wait, { resolve, reject }));
    wait.promise.ofSignal = signal !== undefined;
    if (ended(run)) this.#end(wait);
    else this.#pending.add(wait);
    this.#attempt.host.whenIdle?.(() => this.#attempt.idle());
    return wait.promise;
  }

  #end(wait, signal) {
    this.#pending.delete(wait);
    try {
      wait.resolve(wait.finish(signal));
    } catch (error) {
      wait.reject(error);
    }
  }

  #fail(waits, error) {
    for (const wait of waits) {
      this.#pending.delete(wait);
      wait.promise.catch(() => {}); // the function may not have come to it yet, and must be able to clean up
      wait.reject(error);
    }
  }

  /** Ends a wait, or waits. It returns false if there is none, or if a timer comes first. untilTimer returns milliseconds. */
  advance(untilTimer) {
    for (const wait of this.#pending) if (wait.promise.isLost) this.#setAside(wait);
    const waits = [...this.#pending], ready = waits.filter((wait) => ended(wait.run));
    for (const wait of ready) this.#end(wait);
    if (ready.length || !waits.length) return ready.length > 0;
    const first = waits.reduce((a, b) => (b.at < a.at ? b : a)), timer = untilTimer(this.#attempt.limit), left = first.at - this.#now();
    if (first.wasAsked && left <= Math.min(0, timer)) this.#end(first);
    else if (timer <= 0 && timer < left) return false;
    else this.#waitForAll(waits, Math.min(left, timer));
    return true;
  }

  /** Forgets a lost wait until its promise is used again. */
  #setAside(wait) {
    this.#pending.delete(wait);
    wait.wasAsked = false;
    wait.promise.source = {
      use: () => {
        wait.promise.source = undefined;
        this.#pending.add(wait);
        this.#attempt.host.whenIdle?.(() => this.#attempt.idle());
      },
    };
  }

  #waitForAll(waits, after) {
    const runs = waits.flatMap((wait) => wait.run ?? []), until = this.#now() + after;
    let signal;
    try {
      signal = this.ask(runs, waits.flatMap((wait) => wait.signal ?? []), after);
    } catch (error) {
      return this.#fail(waits, error);
    }
    for (const wait of waits) wait.wasAsked = !signal || !wait.signal; // an answer has room for only one signal
    // An older wait for the same name can belong to a function that has lost a race.
    if (signal) this.#end(waits.filter((wait) => wait.signal === signal.name).reduce((a, b) => (b.since > a.since ? b : a)), signal);
    else if (after < Infinity && !runs.some(ended)) this.#ahead += Math.max(0, until - this.#now());
  }

  /** Calls WAIT, updates the runs, and returns the signal. */
  ask(runs, signals, after) {
    const { host, call } = this.#attempt, ids = [...new Set(runs.map((run) => run.id))];
    const request = { runs: ids, any: ids.length > 1, signals: [...new Set(signals)], cancelled: this.#isCancelled };
    if (after < Infinity) request.after = Math.max(1, Math.ceil(after)) + "ms";
    let envelope;
    try {
      envelope = JSON.parse(ask(host, WAIT, JSON.stringify(request)));
    } catch (error) {
      throw error instanceof HostError ? new Fatal(`the task cannot wait: ${error.message}`, { type: "invalid_wait" }) : error;
    }
    if (envelope.inspect) ask(host, OUTPUT, JSON.stringify(this.#places())); // ends this copy of the task
    this.count++;
    for (const name of OF_ATTEMPT) call[name] = envelope[name];
    this.#attempt.renewLimit();
    const { resume } = envelope, known = new Map(resume.runs?.map((run) => [run.id, run]));
    for (const run of runs) Object.assign(run, known.get(run.id), { knownAt: this.count });
    if (!resume.cancelled || this.#isCancelled) return resume.signal;
    this.#isCancelled = true;
    throw new Cancelled("the task was revoked");
  }

  /** Returns the user's frames of all pending waits, outermost first. */
  #places() {
    const lines = new Set([...this.#pending].flatMap((wait) => wait.place.split("\n").reverse()));
    const found = [...lines].map((line) => /at (.*) \(\/app\/(.*?):(\d+)/.exec(line)).filter(Boolean);
    return found.map(([, name, file, line]) => ({ file, line: Number(line), function: name }));
  }
}
