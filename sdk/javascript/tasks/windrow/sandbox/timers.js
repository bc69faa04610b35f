// Timers and the event loop. A task ends when its result is there; see finishRequests for what is left.
import { now, runJobs, sleep } from "_windrow";
import { Cancelled } from "../src/errors.js";
import { expectsAnswer, hasStreams, Stream } from "./streams.js";
import { running } from "../src/current.js";

const timers = new Map(); // the pending ones, by id
const queue = []; // the same, the next one last. Timers with the same time run in the order of their last start
let next = 1;
let turnStart = 0; // of the event loop

/** Returns the number of timers that are due after a time. */
function countAfter(at) {
  let [low, high] = [0, queue.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (queue[middle].at > at) low = middle + 1;
    else high = middle;
  }
  return low;
}

function schedule(timer, at) {
  unschedule(timer);
  timer.at = at;
  timers.set(timer.id, timer);
  queue.splice(countAfter(at), 0, timer);
  return timer;
}

function unschedule(timer) {
  if (timers.delete(timer.id)) queue.splice(queue.lastIndexOf(timer), 1);
}

const MAX_DELAY = 2 ** 31 - 1; // milliseconds. Node.js runs a timer with a longer one at once

class Timeout {
  isCleared = false;
  constructor(callback, delay, args, repeat) {
    if (typeof callback !== "function") throw new TypeError("the first argument of a timer must be a function");
    if (delay > MAX_DELAY) throw new RangeError(`a timer can wait at most ${MAX_DELAY} ms: use sleep from "windrow"`);
    this.delay = Math.max(1, Math.trunc(delay) || 0);
    Object.assign(this, { callback, args, repeat, id: next++, referenced: true });
  }
  refresh() {
    return this.isCleared ? this : schedule(this, now() + this.delay);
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

export const setTimeout = (callback, delay, ...args) => new Timeout(callback, delay, args, false).refresh();
export const setInterval = (callback, delay, ...args) => new Timeout(callback, delay, args, true).refresh();

/** It precedes the timeouts that were set in the same turn. */
class Immediate extends Timeout {}
export const setImmediate = (callback, ...args) => schedule(new Immediate(callback, 0, args, false), turnStart);

export function clearTimeout(handle) {
  const timer = handle instanceof Timeout ? handle : timers.get(Number(handle));
  if (!timer) return;
  timer.isCleared = true;
  unschedule(timer);
}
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
export function clearTimers() {
  timers.clear();
  queue.length = 0;
  turnStart = 0;
}

/** Returns the milliseconds until the next timer, apart from one. */
export const untilTimer = (except) => (queue.findLast((timer) => timer !== except)?.at ?? Infinity) - now();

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
  const first = queue.at(-1);
  turnStart = now();
  if (!first || first.at > turnStart) return true;
  if (first.repeat) first.refresh();
  else unschedule(first);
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

const GRACE = 2000; // milliseconds

// Drivers often start a request with setImmediate.
const mayHaveRequests = () =>
  expectsAnswer() || (queue.length > 0 && queue.some((timer) => timer instanceof Immediate));

/**
 * Continues the requests that a task has not awaited, such as a last notification, because Node.js would still send them.
 * The task may also have given up on a slow one, so they get little time. Their errors only go to the log: a failure
 * would repeat a task that has succeeded. remaining returns the milliseconds until the attempt's time limit.
 */
export function finishRequests(remaining) {
  if (!mayHaveRequests()) return;
  for (const timer of [...queue]) if (!(timer instanceof Immediate)) clearTimeout(timer);
  let isOver = false;
  setTimeout(() => (isOver = true), Math.min(GRACE, remaining() / 2));
  const warn = (error) => console.warn("warning: after the task had returned:", error);
  while (!isOver && mayHaveRequests()) {
    try {
      runEvent();
      runMicrotasks();
    } catch (error) {
      warn(error);
    }
  }
  for (const reason of unhandled.values()) warn(reason);
  if (expectsAnswer()) warn("a request was cut off before its answer: await it, or abort it");
}
