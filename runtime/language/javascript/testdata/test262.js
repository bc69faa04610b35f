// Runs one test of test262, the official tests of ECMAScript.
import { task } from "windrow";

task("run", async ({ source, harness, strict, negative, isAsync }) => {
  let done;
  const finished = new Promise((resolve) => (done = resolve));
  globalThis.print = (text) => done(text);
  globalThis.$262 = {
    global: globalThis,
    gc() {},
    evalScript: (text) => (0, eval)(text),
    detachArrayBuffer: (buffer) => void buffer.transfer(),
  };
  try {
    (0, eval)((strict ? '"use strict";\n' : "") + harness + source);
  } catch (error) {
    if (error?.name === negative || error?.constructor?.name === negative) return "passed";
    return `${error?.name}: ${error?.message}`;
  }
  if (negative) return `it throws no ${negative}`;
  const text = isAsync ? await finished : "Test262:AsyncTestComplete";
  return text === "Test262:AsyncTestComplete" ? "passed" : text;
});
