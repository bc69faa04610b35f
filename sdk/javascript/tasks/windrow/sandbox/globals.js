// Installs what browsers and Node.js add to the language.
import "./language.js";
import { now } from "_windrow";
import { AbortController, AbortSignal, CustomEvent, DOMException, Event, EventTarget } from "./events.js";
import { atob, btoa, TextDecoder, TextEncoder } from "./encoding.js";
import { console } from "./console.js";
import { crypto } from "./crypto.js";
import { structuredClone } from "./clone.js";
import * as timers from "./timers.js";

/** Adds values to the global object, as properties that code can replace. */
export function install(values) {
  for (const [name, value] of Object.entries(values)) {
    Object.defineProperty(globalThis, name, { value, writable: true, configurable: true, enumerable: false });
  }
}

let start = now();

/** Starts the clock of performance again, for a new attempt. */
export function restartClock() {
  start = now();
  performance.timeOrigin = Date.now();
}

const performance = { now: () => now() - start, timeOrigin: Date.now(), mark() {}, measure() {} };

// Many packages read these. This is not Node.js.
const process = {
  argv: [],
  env: { NODE_ENV: "production" },
  pid: 1,
  platform: "windrow",
  version: "",
  versions: {},
  uptime: () => performance.now() / 1000,
  cwd: () => "/app",
  emitWarning: (warning) => console.warn(String(warning)),
  hrtime: Object.assign(
    ([seconds, nanoseconds] = [0, 0]) => {
      const passed = now() * 1e6 - (seconds * 1e9 + nanoseconds);
      return [Math.floor(passed / 1e9), Math.floor(passed % 1e9)];
    },
    { bigint: () => BigInt(Math.round(now() * 1e6)) },
  ),
  nextTick: timers.nextTick,
  on() {
    return process;
  },
  stderr: { isTTY: false, write: (text) => console.error(String(text).replace(/\n$/, "")) },
  stdout: { isTTY: false, write: (text) => console.log(String(text).replace(/\n$/, "")) },
};

const { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate, queueMicrotask } = timers;

install({
  AbortController,
  AbortSignal,
  CustomEvent,
  DOMException,
  Event,
  EventTarget,
  TextDecoder,
  TextEncoder,
  atob,
  btoa,
  console,
  crypto,
  global: globalThis,
  performance,
  process,
  self: globalThis,
  structuredClone,
  setTimeout,
  setInterval,
  setImmediate,
  clearTimeout,
  clearInterval,
  clearImmediate,
  queueMicrotask,
});
