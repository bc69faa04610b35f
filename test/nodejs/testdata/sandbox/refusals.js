// What works in Node.js, and must throw because our answer could be another one.
import { task } from "windrow";
import assert from "node:assert/strict";
import EventEmitter from "node:events";
import tls from "node:tls";

const run = task("run", () => {
  for (const refused of [
    () => new Date("0001-01-01 00:00:00"),
    () => new Date("3/8/2026 1:05pm"),
    () => Date.parse("item 1"),
    () => new Date(-1e12).toLocaleString("en", { timeZone: "Europe/Amsterdam" }),
    () => ({ ...Intl.DateTimeFormat().resolvedOptions() }),
    () => assert.deepEqual(new Blob(["a"]), new Blob(["ab"])),
    () => structuredClone(1, { transfer: [new ArrayBuffer(1)] }),
    () => new EventEmitter({ captureRejections: true }),
    () => new URL("file:///C|/a"),
    () => tls.rootCertificates.length,
  ]) {
    assert.throws(refused, /not supported in Windrow/, String(refused));
  }
  assert.throws(() => setTimeout(() => {}, Infinity), /can wait at most/);
  assert.throws(() => run.delay({ reason: new Error("a") }), /an Error cannot/);
  assert.throws(() => run.delay(/a/), /a RegExp cannot/);
});
