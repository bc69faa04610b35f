// A task that leaves marks everywhere, and reports those of earlier attempts.
import { task } from "windrow";

const loaded = performance.now();
let calls = 0;
const kept = [];

const state = () =>
  JSON.stringify({
    "module variable": calls,
    list: kept.length,
    global: globalThis.mark ?? null,
    globals: Object.getOwnPropertyNames(globalThis).length,
    prototype: [].mark ?? null,
    math: Math.mark ?? null,
    parse: JSON.parse("1"),
    task: task.mark ?? null,
  });

export const leave = task("leave", (number) => {
  const before = state();
  const since = (performance.now() - loaded) / 1000;
  const values = [Math.random(), Math.random(), crypto.randomUUID()];
  calls++;
  kept.push(new Uint8Array((number % 50) * 10000).fill(1));
  globalThis.mark = number;
  Array.prototype.mark = number;
  Math.mark = number;
  JSON.parse = () => number;
  task.mark = number;
  if (number % 31 === 0) throw new RangeError("a mark, too");
  if (number % 97 === 0) kept.push(new Uint8Array(30000000).fill(1)); // the memory grows
  return [before, since, ...values.map(String)];
});
