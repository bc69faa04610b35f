// Timers and the event loop. A task ends when its result is there; timers that are left do not run.
import { now, runJobs, sleep } from "_windrow";
import { Cancelled } from "../src/errors.js";
import { hasStreams, Stream } from "./streams.js";
import { running } from "../src/current.js";

let timers = new Map(),
  next = 1;

class Timeout {
  constructor(callback, delay, args, repeat) {
    if (typeof callback !== "function") throw new TypeError("the first argument of a timer must be a function");
    this.delay = Math.max(repeat ? 1 : 0, Number(delay) || 0);
    Object.assign(this, { callback, args, repeat, id: next++, referenced: true });
    this.refresh();
  }
  refresh() {
    this.at = now() + this.delay;
    timers.delete(this.id); // timers with the same time run in the order of their last start
    timers.set(this.id, this);
    return this;
  }
  ref() {
    this.referenced = true;
    return this;
  }
  unref() {
    this.referenced = false;
    return this;
  }
  hasRef() {
    return this.referenced;
  }
  [Symbol.toPrimitive]() {
    return this.id;
  }
}

export const setTimeout = (callback, delay, ...args) => new Timeout(callback, delay, args, false);
export const setInterval = (callback, delay, ...args) => new Timeout(callback, delay, args, true);
export const setImmediate = (callback, ...args) => new Timeout(callback, 0, args, false);
export const clearTimeout = (timer) => void timers.delete(Number(timer ?? 0));
export const clearInterval = clearTimeout,
  clearImmediate = clearTimeout;
export const queueMicrotask = (callback) => void Promise.resolve().then(callback);

const ticks = [];
export const nextTick = (callback, ...args) => void ticks.push(() => callback(...args));

/** Runs the callbacks of nextTick and then those of promises, as Node.js does, until there are no more. */
function runMicrotasks() {
  do {
    while (ticks.length) for (const tick of ticks.splice(0)) tick();
    runJobs();
  } while (ticks.length);
}

/** Removes all timers. */
export const clearTimers = () => timers.clear();

/** Returns the milliseconds until the next timer, apart from one. */
export const untilTimer = (except) =>
  [...timers.values()].reduce((at, timer) => (timer === except ? at : Math.min(at, timer.at)), Infinity) - now();

const LONGEST_SLEEP = 100; // milliseconds, after which the attempt looks for a cancellation

/** Waits for the next timer or stream, and serves it. It returns false if there is none. */
function runEvent() {
  const left = untilTimer();
  if (Stream.poll(left)) {
    if (left > 0) return true;
    runMicrotasks();
  } else {
    if (left === Infinity) return false;
    sleep(Math.min(left, LONGEST_SLEEP));
  }
  let first;
  for (const timer of timers.values()) if (!first || timer.at < first.at) first = timer;
  if (!first || first.at > now()) return true;
  if (first.repeat) first.refresh();
  else timers.delete(first.id);
  first.callback(...first.args);
  return true;
}

const unhandled = new Map(); // rejected promises without a handler, and their reasons

/**
 * Receives the promises that are rejected without a handler, and those that get one later. A module that fails rejects
 * two promises with the same error, and nobody can handle the inner one.
 */
export function reject(promise, reason, handled) {
  if (!handled) return void unhandled.set(promise, reason);
  for (const [other, error] of unhandled)
    if (other === promise || (error === reason && error instanceof Error)) unhandled.delete(other);
}

/**
 * Runs the event loop until a promise is settled. It returns its value, or throws. It calls idle when there is nothing
 * to do, which returns true if that has changed something.
 */
export function settle(promise, idle = () => false) {
  let outcome;
  promise.then(
    (value) => (outcome = { value }),
    (error) => (outcome = { error }),
  );
  for (;;) {
    runMicrotasks();
    if (unhandled.size) {
      const [rejected, reason] = [...unhandled].find(([, error]) => !(error instanceof Cancelled)) ?? [...unhandled][0];
      unhandled.clear();
      if (reason instanceof Cancelled && (outcome || idle())) continue; // a wait in the background must not end the clean-up
      if (rejected !== promise) throw reason;
    }
    if (outcome) {
      if ("error" in outcome) throw outcome.error;
      return outcome.value;
    }
    if (hasStreams() && !running())
      throw new Error("the network is not available at import time: move the request into a task");
    if (idle())
      Stream.poll(0); // pools must learn which sockets a durable wait has closed before the function continues
    else if (!runEvent()) throw new Error("the code waits for a promise that nothing can settle");
  }
}
