// Corners in which the interpreter, or a package that stands in for Node.js, has an answer of its own.
import { task } from "windrow";
import assert from "node:assert";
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

/** Returns the result of a function for each value, or the name of its error. */
const outcomes = (values, run) =>
  values.map((value) => {
    try {
      return run(value);
    } catch (error) {
      return error.name;
    }
  });

const DAYS = [
  "2026-03-08",
  "2026-02-30",
  "2026-03-00",
  "2026/3/8",
  "3/8/26",
  "13.08.2026",
  "Sun, 08 Mar 2026",
  "March 8, 1926",
];
const TIMES = [
  "",
  "t10:00z",
  "T24:00",
  "T10:00:00+02",
  "T10:00:00,5Z",
  "T10:00:00.1234567891-0230",
  " 10:00:00.5+02",
  " 12:30 AM EST",
  " 10:00 CET",
  " 25:00",
  " 10:00 GMT+0100 (Paris)",
];

const probes = {
  dates: () => DAYS.map((day) => outcomes(TIMES, (time) => new Date(day + time))),
  invalidDates: () =>
    outcomes(
      ["", "soon", "10:00", "1700000000", "3 apples", "user42", "99/99/9999", "March 32, 2026", "0000-00-00"],
      Date.parse,
    ).map(String),
  dateArguments: () =>
    outcomes([null, undefined, 1, new Date(1), ["2026-03-00"], { valueOf: () => 2 }], (v) => new Date(v)),
  dateClass: () => [
    Date.name,
    Date.length,
    new Date().constructor === Date,
    new (class extends Date {
      own = 1;
    })().own,
  ],
  deepEquality: () =>
    [
      (n) => new URL(`http://host${n}`),
      (n) => new URLSearchParams({ n }),
      (n) => new Headers({ n }),
      (n) => new Error("a", { cause: { n } }),
      (n) => new AggregateError([n]),
      (n) => Object.assign(/a/g, { lastIndex: n }),
      (n) => crypto.createSecretKey(Buffer.from([n])),
    ].map((make) => outcomes([1, 2], (n) => assert.deepStrictEqual([make(1)], [make(n)]))),
  async statusText() {
    const texts = [];
    for (const query of ["n=400&text=Unknown+Customer", "n=200&text=", "n=599&text=Own", "n=200&text=OK"]) {
      const response = await fetch(`http://127.0.0.1:25100/reason?${query}`);
      texts.push(response.statusText, await response.text());
    }
    return texts;
  },
  resolvedOptions: () =>
    [{}, { style: "currency", currency: "EUR" }].map((options) =>
      new Intl.NumberFormat("de", options).resolvedOptions(),
    ),
  offsets: () => outcomes([undefined, null, 1, 1.5, "1", NaN, -1, 2 ** 32], (offset) => abc.readUInt8(offset)),
  widths: () => outcomes([undefined, 0, 2, 7], (width) => Buffer.alloc(8).writeUIntBE(0, 0, width)),
  byteLength: () => inEachEncoding(TEXTS, Buffer.byteLength),
  oddHex: () => crypto.createHash("md5").update("abc", "hex").digest("hex"),
  reusedHmac: () =>
    Array(2)
      .fill(crypto.createHmac("md5", "k"))
      .map((hmac) => hmac.digest("hex")),
  hashedEd25519: () => crypto.sign("sha256", abc, crypto.generateKeyPairSync("ed25519").privateKey),
  digestOfText: () => crypto.subtle.digest("SHA-256", "abc"),
  cipherParts: () =>
    [8, 12, 16].map((length) => {
      const cipher = crypto.createCipheriv("aes-128-gcm", Buffer.alloc(16, 1), Buffer.alloc(length, 2));
      const parts = Array.from({ length: 100 }, (_, i) => cipher.update(Buffer.alloc(i, i)));
      return crypto.hash("md5", Buffer.concat([...parts, cipher.final(), cipher.getAuthTag()]));
    }),
  names: () => [
    new Blob([], { type: "A/B" }).type,
    new TextDecoder("ascii").encoding,
    new DOMException("", "NotFoundError").code,
  ],
  caret: () => new URL("http://^@a/^").href,
  measure() {
    performance.mark("a", { startTime: 2 });
    return outcomes(
      [{ start: "a", end: 5 }, { end: "a", duration: 1 }, "b"],
      (from) => performance.measure("m", from).duration,
    );
  },
  shortestTimer: () => new Promise((resolve) => [1, 0].forEach((delay) => setTimeout(resolve, delay, delay))),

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

export default task("run", { connections: ["api"] }, async () => {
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
