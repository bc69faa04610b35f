// The pending waits of a function. When it has nothing else to do, one WAIT covers all of them.
//
// The hard part is races. JavaScript does not stop the loser of a race, but a signal can be received only once:
//
//   await Promise.race([waitFor("paid"), sleep("1h")]); // the sleep wins
//   await waitFor("paid"); // must get the signal, although the first wait is still pending
//
// The invariant is that no signal disappears unnoticed. A wait that is passed to the race itself is known to have lost
// (see Pending), and is set aside. A wait inside an async function is hidden behind that function's promise, which
// we call an entrant. If an entrant that has lost may have taken a signal, the next wait for that signal throws.
import { ask, OUTPUT, WAIT } from "./host.js";
import { parse, stringify } from "./json.js";
import { Cancelled, Fatal, HostError, inSources, RunError } from "./errors.js";
import { running } from "./current.js";

const OF_ATTEMPT = ["attempt", "deadline", "soft_deadline", "retries", "delivery", "redelivered"];

export const ended = (run) => ["success", "failed", "cancelled", "unknown"].includes(run?.state);

/** The promise of a wait. It is lost while it is only used by races that are over. */
class Pending extends Promise {
  uses = 0;
  isLost = false;

  then(resolved, rejected) {
    this.use(1);
    this.onUse?.();
    const next = super.then(resolved, rejected);
    // If waitFor("paid").then(f) loses a race, the wait itself must lose too. source leads back to it.
    return this.ofSignal ? Object.assign(next, { ofSignal: true, source: this }) : next;
  }

  use(change) {
    const wasLost = this.isLost;
    this.isLost = (this.uses += change) === 0;
    if (this.isLost !== wasLost) this.source?.use(change);
  }
}

const { then } = Promise.prototype;

/** Lets waits know that they have lost a race, or that Promise.all has failed. Otherwise they would take signals that nobody receives. */
export function watchRaces() {
  for (const name of ["race", "any", "all"]) {
    const original = Promise[name];
    Promise[name] = function (values) {
      const waits = running()?.waits;
      if (!waits || !values?.[Symbol.iterator] || (name === "all" && waits.isEmpty)) return original.call(this, values);
      const all = [...values],
        first = original.call(this, all);
      const entrants = all
        .filter((value) => value instanceof Promise && !value.onUse)
        .map((promise) => waits.entrant(promise));
      return first.finally(() => {
        for (const value of all) if (value instanceof Pending) value.use(-1);
        for (const entrant of entrants) waits.lose(entrant);
      });
    };
  }
}

const MAX_RUNS = 1000; // of one WAIT. Further runs take turns
const TURN = 1000; // milliseconds
const OVERDUE = 50; // milliseconds by which running requests can prolong a sleep
const MAX_LOSERS = 4; // of one wait, because a loop can leave a loser behind in each iteration
const isLost = (entrant) => entrant.isLost;
const losersOf = (wait) => [...wait.owners].filter((entrant) => entrant.isLost && !entrant.isOver);

/** Chooses one of two waits for a signal. One that was awaited longer ago can have lost a race that Promise.race has not seen. */
const preferred = (a, b) => ((losersOf(a).length - losersOf(b).length || b.since - a.since) > 0 ? b : a);

export class Waits {
  count = 0; // of WAITs so far
  #attempt;
  #pending = new Set();
  #told; // the waits that have thrown an error which must not get lost, with that error
  #ahead = 0; // milliseconds by which the host has ended waits before this clock would
  // An async function goes on after it has lost a race, and JavaScript does not show its waits. So it counts as a possible owner of
  // all waits that are pending then, and of those that follow from them.
  #entrants = new WeakMap(); // by their promises
  #cause; // the wait after whose end the code is running
  #takers = new Map(); // the entrants that can have taken a signal, by its name

  constructor(attempt) {
    this.#attempt = attempt;
  }

  #now() {
    return performance.now() + this.#ahead;
  }

  get isEmpty() {
    return !this.#pending.size;
  }

  /** Follows a promise in a race, behind which there can be waits. */
  entrant(promise) {
    if (this.#entrants.has(promise)) return this.#entrants.get(promise);
    const entrant = { isLost: false, isOver: false },
      { constructor } = promise;
    const over = () => {
      entrant.isOver = true;
      if (!entrant.isLost || !this.#cause?.hasSignal) return;
      this.#cause.owners.add(entrant);
      this.#noteTakers(this.#cause.signal, [entrant]);
    };
    then.call(promise, over, over);
    // Each further use reads this property, also await, which does not call then.
    Reflect.defineProperty(promise, "constructor", {
      configurable: true,
      get: () => ((entrant.isLost = false), constructor),
    });
    this.#entrants.set(promise, entrant);
    return entrant;
  }

  /** Notes that the race of an entrant is over. */
  lose(entrant) {
    if (entrant.isOver) return;
    entrant.isLost = true;
    this.#cause?.owners.delete(entrant);
    for (const wait of this.#pending) {
      for (const old of wait.owners) if (old.isOver && !old.hasTaken) wait.owners.delete(old);
      if (losersOf(wait).length < MAX_LOSERS) wait.owners.add(entrant);
    }
  }

  #noteTakers(name, entrants) {
    for (const entrant of entrants) entrant.hasTaken = true;
    if (entrants.length)
      this.#takers.set(name, [...new Set([...(this.#takers.get(name) ?? []), ...entrants])].filter(isLost));
  }

  /** Waits for a run, a signal or milliseconds. Then it returns what finish returns, which receives the signal. */
  add({ run, signal, after = Infinity }, finish) {
    const owners = new Set([...(this.#cause?.owners ?? [])].filter(isLost));
    if (this.#takers.get(signal)?.some((entrant) => entrant.isLost && !owners.has(entrant))) {
      const fix = `give its waitFor a timeout instead, or pass waitFor("${signal}") itself to Promise.race`;
      throw new Fatal(`a function that has lost a race may have taken the signal ${signal}: ${fix}`, {
        type: "invalid_wait",
      });
    }
    // at is the deadline. since is the number of WAITs before the promise was last awaited.
    const wait = { run, signal, finish, owners, at: this.#now() + after, since: this.count, place: new Error().stack };
    wait.promise = new Pending((resolve, reject) => Object.assign(wait, { resolve, reject }));
    wait.promise.ofSignal = signal !== undefined;
    wait.promise.onUse = () => {
      wait.since = this.count;
      for (const entrant of owners) if (!this.#cause?.owners.has(entrant)) owners.delete(entrant);
    };
    if (ended(run)) this.#settle(wait);
    else this.#pending.add(wait);
    this.#attempt.host.whenIdle?.(() => this.#attempt.idle());
    return wait.promise;
  }

  #end(wait, signal) {
    this.#pending.delete(wait);
    this.#cause = Object.assign(wait, { hasSignal: Boolean(signal) });
    if (signal) this.#noteTakers(signal.name, losersOf(wait));
    this.#settle(wait, signal);
  }

  #settle(wait, signal) {
    try {
      wait.resolve(wait.finish(signal));
    } catch (error) {
      wait.reject(error);
    }
  }

  #fail(waits, error) {
    for (const wait of waits) {
      this.#pending.delete(wait);
      then.call(wait.promise, undefined, () => {}); // the function may not have come to it yet, and must be able to clean up
      wait.reject(error);
    }
  }

  /** Ends a wait, or waits. It returns false if there is none, or if a timer comes first. untilTimer returns milliseconds. */
  advance(untilTimer) {
    this.#cause = undefined;
    for (const wait of this.#pending) if (wait.promise.isLost) this.#setAside(wait);
    const waits = [...this.#pending],
      ready = waits.filter((wait) => ended(wait.run));
    // #cause holds only one wait, so end them one at a time if there are owners to pass on.
    for (const wait of ready.some((one) => one.owners.size) ? [ready[0]] : ready) this.#end(wait);
    if (ready.length || !waits.length) return ready.length > 0;
    const first = waits.reduce((a, b) => (b.at < a.at ? b : a)),
      timer = untilTimer(this.#attempt.limit),
      left = first.at - this.#now();
    // wasAsked means that a WAIT has covered it. Timing out before that could miss a signal or result that has arrived.
    if (first.wasAsked && left <= Math.min(0, timer)) this.#end(first);
    else if (timer <= 0 && timer < left) return false;
    else if (this.#attempt.host.requests?.areRunning()) return this.#finishRequests(waits, untilTimer());
    else this.#waitForAll(waits, Math.min(left, timer));
    return true;
  }

  /** Lets running requests continue, because a WAIT would cut them off. A sleep that is overdue ends without one. */
  #finishRequests(waits, untilTimer) {
    if (untilTimer <= 0) return false;
    const [sleep] = waits.filter((wait) => !wait.run && !wait.signal).sort((a, b) => a.at - b.at);
    const left = sleep ? sleep.at + OVERDUE - this.#now() : Infinity;
    if (left <= 0) this.#end(sleep);
    else this.#attempt.host.requests.advance(Math.min(left, untilTimer));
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
    let runs = waits.flatMap((wait) => wait.run ?? []);
    if (runs.length > MAX_RUNS) {
      // Ask about the runs that have gone longest without an update.
      runs = runs.sort((a, b) => a.knownAt - b.knownAt).slice(0, MAX_RUNS);
      after = Math.min(after, TURN);
    }
    const until = this.#now() + after;
    let signal;
    try {
      signal = this.ask(
        runs,
        waits.flatMap((wait) => wait.signal ?? []),
        after,
      );
    } catch (error) {
      if (error instanceof Cancelled || error instanceof RunError) this.#told = { waits, error };
      return this.#fail(waits, error);
    }
    for (const wait of waits) wait.wasAsked = !signal || !wait.signal; // an answer has room for only one signal
    if (signal) this.#end(waits.filter((wait) => wait.signal === signal.name).reduce(preferred), signal);
    else if (after < Infinity && !runs.some(ended)) this.#ahead += Math.max(0, until - this.#now());
  }

  /** Calls WAIT, updates the runs, and returns the signal. The actions cancel and send take effect with it, and so exactly once. */
  ask(runs, signals, after, actions = {}) {
    const told = this.#told;
    const isUnseen = told?.waits.every((wait) => !wait.promise.uses && !wait.promise.isLost); // the function was at a timer
    this.#told = undefined;
    if (isUnseen) throw told.error;
    const { host, call } = this.#attempt,
      ids = [...new Set(runs.map((run) => run.id))];
    const request = {
      runs: ids,
      any: ids.length > 1,
      signals: [...new Set(signals)],
      cancelled: this.#attempt.isCancelled,
      ...actions,
    };
    if (after < Infinity) request.after = Math.max(1, Math.ceil(after)) + "ms";
    let envelope;
    try {
      envelope = parse(ask(host, WAIT, stringify(request)));
    } catch (error) {
      throw error instanceof HostError
        ? new Fatal(`the task cannot wait: ${error.message}`, { type: "invalid_wait" })
        : error;
    }
    if (envelope.inspect) ask(host, OUTPUT, stringify(this.#places())); // ends this copy of the task
    this.count++;
    for (const name of OF_ATTEMPT) call[name] = envelope[name];
    this.#attempt.renewLimit();
    const { resume } = envelope,
      known = new Map(resume.runs?.map((run) => [run.id, run]));
    for (const run of runs) Object.assign(run, known.get(run.id), { knownAt: this.count });
    if (resume.refused) throw new RunError(resume.refused.message, { type: resume.refused.type });
    if (!resume.cancelled || this.#attempt.isCancelled) return resume.signal;
    this.#attempt.isCancelled = true;
    throw new Cancelled("the task was revoked");
  }

  /** Returns the user's frames of all pending waits, outermost first. */
  #places() {
    const lines = new Set([...this.#pending].flatMap((wait) => inSources(wait.place).split("\n").reverse()));
    const found = [...lines].map((line) => /at (.*) \(\/app\/(.*?):(\d+)/.exec(line)).filter(Boolean);
    return found.map(([, name, file, line]) => ({ file, line: Number(line), function: name }));
  }
}
