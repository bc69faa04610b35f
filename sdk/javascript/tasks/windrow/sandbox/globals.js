// Installs what browsers and Node.js add to the language.
import "./language.js";
import "./dates.js";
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

const marks = new Map(); // their times, by name

function timeOfMark(mark) {
  if (typeof mark !== "string") return mark;
  if (!marks.has(mark)) throw new DOMException(`The "${mark}" performance mark has not been set`, "SyntaxError");
  return marks.get(mark);
}

const performance = {
  now: () => now() - start,
  timeOrigin: Date.now(),
  mark(name, { startTime = performance.now(), detail = null } = {}) {
    marks.set(String(name), startTime);
    return { name: String(name), entryType: "mark", startTime, duration: 0, detail };
  },
  measure(name, from, to) {
    const { start, end = to, duration, detail = null } = typeof from === "string" ? { start: from } : (from ?? {});
    const endTime = timeOfMark(end) ?? performance.now();
    const startTime = timeOfMark(start) ?? endTime - (duration ?? endTime);
    return { name, entryType: "measure", startTime, duration: duration ?? endTime - startTime, detail };
  },
};

const env = new Proxy(
  { NODE_ENV: "production" },
  {
    set(variables, name, value) {
      if (name === "TZ" && !/^(Etc\/)?(UTC|GMT)$/.test(value || "UTC"))
        throw new Error("TZ is not supported: Date always uses UTC, so pass timeZone to Intl or to your date library");
      return Reflect.set(variables, name, String(value));
    },
  },
);

function writeLog(data, ...rest) {
  console.log((typeof data === "string" ? data : new TextDecoder().decode(data)).replace(/\n$/, ""));
  if (typeof rest.at(-1) === "function") timers.nextTick(rest.at(-1));
  return true;
}

// Many packages read these. This is not Node.js.
const process = {
  [Symbol.toStringTag]: "process",
  arch: "wasm32",
  argv: [],
  env,
  pid: 1,
  platform: "windrow",
  title: "windrow",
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
  stderr: { isTTY: false, write: writeLog },
  stdout: { isTTY: false, write: writeLog },
};

// A sandbox gets no signals, and so has no events.
for (const name of ["on", "once", "off", "addListener", "removeListener"]) process[name] = () => process;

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
