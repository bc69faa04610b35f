// Corners in which the interpreter, or a package that stands in for Node.js, has an answer of its own.
import { task } from "windrow";
import crypto from "node:crypto";
import { STATUS_CODES } from "node:http";
import path from "node:path/posix";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import url from "node:url";
import util from "node:util";
import { isMainThread, parentPort } from "node:worker_threads";
import zlib from "node:zlib";

const ENCODINGS = ["utf8", "HEX", "base64", "base64url", "latin1", "utf16le"];
const TEXTS = ["", "Y", "YQ==YQ==", "Y Q\n", "+/-_", "!!YQ", "1z", "aBc", "0x12", "é"];
const abc = Buffer.from("abc");
const inEachEncoding = (values, convert) => ENCODINGS.map((name) => values.map((value) => convert(value, name)));

const probes = {
  tags: () =>
    [new URLSearchParams(), new URL("http://a"), AbortSignal.abort(), new DOMException()].map((value) =>
      Object.prototype.toString.call(value),
    ),
  undefinedParameter: () => String(new URLSearchParams({ a: undefined })),
  stack: () => [new TypeError("größe"), new Error()].map((error) => error.stack.split("\n")[0]),
  capturedStack() {
    const error = Object.assign(new Error("a"), { name: "Own" });
    Error.captureStackTrace(error);
    return error.stack.split("\n")[0];
  },
  constants: () => [STATUS_CODES[404], isMainThread, parentPort, zlib.constants.Z_OK, crypto.constants.RSA_NO_PADDING],

  fromText: () => inEachEncoding(TEXTS, (text, name) => Buffer.from(text, name).join()),
  toText: () =>
    inEachEncoding([0, 1, 2, 3, 256], (length, name) =>
      Buffer.from(Array.from({ length }, (_, i) => 255 - i)).toString(name),
    ),
  write: () =>
    inEachEncoding([[], [1], [1, 5], [8]], (range, name) => {
      const buffer = Buffer.alloc(8);
      return [buffer.write("abcdéé", ...range, name), buffer.join()];
    }),
  search: () => [abc.includes(""), abc.lastIndexOf(""), abc.indexOf("", -1), abc.indexOf(Uint8Array.of(98))],
  plainBytes: () => [abc.equals(new Uint8Array(abc)), abc.copy(new Uint8Array(2))],
  decodeText: () => new TextDecoder().decode("abc"),
  splitSurrogates() {
    const decoder = new TextDecoder("utf-16le");
    return [...Buffer.from("a🌍b", "utf16le")].map((byte) => decoder.decode(Uint8Array.of(byte), { stream: true }));
  },
  crc32: () => [zlib.crc32(""), zlib.crc32("é", 0xffffffff), zlib.crc32(new Uint8Array(9 << 20))],

  reusedHash() {
    const hash = crypto.createHash("md5");
    return [hash.digest("hex"), hash.update("a").digest("hex")];
  },
  async pipedHash() {
    const hash = crypto.createHash("md5");
    await pipeline(Readable.from(["a"]), hash);
    return hash.digest("hex");
  },
  randomOutside: () => crypto.randomFillSync(Buffer.alloc(2), 5),

  clones: () => [
    String(structuredClone(abc)),
    structuredClone(new Blob(["a"])).size,
    Object.keys(structuredClone(JSON.parse('{"__proto__": {}}'))),
  ],
  removedListeners() {
    const target = new EventTarget();
    const seen = [];
    const removed = () => seen.push("removed");
    target.addEventListener("a", () => target.removeEventListener("a", removed));
    target.addEventListener("a", removed);
    target.addEventListener("a", () => seen.push("aborted"), { signal: AbortSignal.abort() });
    target.dispatchEvent(new Event("a"));
    return seen;
  },
  async timers() {
    const order = [];
    await util.promisify(setTimeout)(1);
    const cleared = setTimeout(() => order.push("cleared"));
    clearTimeout(cleared);
    cleared.refresh();
    for (const n of [1, 2]) setImmediate(() => order.push(n));
    await util.promisify(setImmediate)();
    await util.promisify(setTimeout)(5);
    return order;
  },
  env: () => Object.assign(process.env, { COUNT: 1 }).COUNT,
  stderr: () => new Promise((resolve) => process.stderr.write(Uint8Array.of(10), () => resolve("written"))),
  extension: () => ["txt", ".txt", "", undefined].map((ext) => path.format({ name: "a", ext })),
  domains: () => ["BÜ.de", "a b"].flatMap((name) => [url.domainToASCII(name), url.domainToUnicode(name)]),
  otherStyle: () => new Date(0).toLocaleDateString("en", { dateStyle: "short", timeStyle: "short" }),
  nullZone: () => new Date(0).toLocaleString("en", { timeZone: null }),
  longNumber: () => new Intl.NumberFormat().format(" +12345678901234567891"),
};

export default task("run", async () => {
  const out = {};
  for (const [name, probe] of Object.entries(probes)) {
    try {
      out[name] = await probe();
    } catch (error) {
      out[name] = error.name;
    }
  }
  return out;
});
