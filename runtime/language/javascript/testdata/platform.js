// Each task checks a part of what browsers and Node.js add to the language.
import { task } from "windrow";
import { equal, throws } from "./assert.js";

task("text", () => {
  const text = "a\0é€😀",
    bytes = new TextEncoder().encode(text);
  equal([...bytes], [97, 0, 195, 169, 226, 130, 172, 240, 159, 152, 128]);
  equal(new TextDecoder().decode(bytes), text);
  equal(
    new TextDecoder().decode(new Uint8Array([0xef, 0xbb, 0xbf, 97, 0xff, 0xe2, 0x82, 98, 0xed, 0xa0, 0x80])),
    "a\ufffd\ufffdb\ufffd\ufffd\ufffd",
  );
  throws(() => new TextDecoder("utf-8", { fatal: true }).decode(new Uint8Array([0xc0, 0x80])), "not valid UTF-8");
  const parts = new TextDecoder();
  equal([...bytes].map((byte) => parts.decode(new Uint8Array([byte]), { stream: true })).join(""), text);
  equal(new TextDecoder("utf-16le").decode(new Uint16Array([0x61, 0xd83d, 0xde00, 0xd800])), "a😀\ufffd");
  equal([...new TextEncoder().encode("\ud800")], [239, 191, 189]);
  equal(btoa("\0\x01ÿ?>"), "AAH/Pz4=");
  equal(atob(" AAH/Pz4"), "\0\x01ÿ?>");
  throws(() => atob("a"), "not valid base64");
});

task("timers", async () => {
  const order = [];
  await new Promise((resolve) => {
    setTimeout(() => order.push("b"), 2);
    const stopped = setTimeout(() => order.push("never"), 1);
    clearTimeout(stopped);
    setImmediate(() => order.push("a"));
    queueMicrotask(() => order.push("first"));
    let n = 0;
    const repeated = setInterval(() => {
      if (++n < 3) return;
      clearInterval(repeated);
      resolve();
    }, 1);
  });
  equal(
    order.filter((name) => name !== "b"),
    ["first", "a"],
  );
  const began = performance.now();
  await new Promise((resolve) => setTimeout(resolve, 10));
  equal(performance.now() - began >= 10, true);
});

task("clones", () => {
  const value = {
    date: new Date(5),
    map: new Map([[1, { a: [1, , 3] }]]),
    set: new Set(["x"]),
    bytes: new Uint8Array([1, 2]).subarray(1),
    big: 10n,
    regexp: /a/gi,
    error: new TypeError("wrong"),
  };
  value.self = value;
  const copy = structuredClone(value);
  equal(copy !== value && copy.self === copy && copy.date instanceof Date && copy.date.getTime() === 5, true);
  equal(
    [copy.map.get(1).a[2], copy.set.has("x"), copy.bytes[0], copy.big === 10n, String(copy.regexp), copy.error.message],
    [3, true, 2, true, "/a/gi", "wrong"],
  );
  throws(() => structuredClone({ f() {} }), "could not be cloned");
});

task("events", async () => {
  const controller = new AbortController(),
    seen = [];
  controller.signal.addEventListener("abort", (event) => seen.push(event.type), { once: true });
  controller.abort();
  controller.abort();
  equal([seen, controller.signal.reason.name], [["abort"], "AbortError"]);
  const signal = AbortSignal.any([AbortSignal.timeout(1)]);
  await new Promise((resolve) => setTimeout(resolve, 5));
  equal([signal.aborted, signal.reason.name], [true, "TimeoutError"]);
});

task("web", async () => {
  const url = new URL("../b?q=1#h", "https://ann@example.com:8080/a/c/d");
  equal(url.href, "https://ann@example.com:8080/a/b?q=1#h");
  equal(
    [...new URLSearchParams("a=1&b=%20+")],
    [
      ["a", "1"],
      ["b", "  "],
    ],
  );
  const request = new Request(url.origin, {
    method: "post",
    headers: { "X-A": "1" },
    body: new URLSearchParams({ a: "é" }),
  });
  equal([request.method, request.headers.get("x-a"), await request.text()], ["POST", "1", "a=%C3%A9"]);
  equal(await Response.json({ a: 1 }).json(), { a: 1 });
  throws(
    await fetch("https://example.com").catch((error) => () => {
      throw error.cause;
    }),
    "available only on a node",
  );
});

task("randomness", () => {
  equal(/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/.test(crypto.randomUUID()), true);
  const numbers = Array.from({ length: 1000 }, Math.random);
  equal(numbers.every((n) => n >= 0 && n < 1) && new Set(numbers).size === 1000, true);
  equal(
    crypto.getRandomValues(new Uint32Array(1000)).some((n) => n > 0),
    true,
  );
});

task("language", async () => {
  const [a, b] = [new Set([1, 2, 3]), new Set([3, 4])];
  equal(
    [[...a.union(b)], [...a.intersection(b)], [...a.difference(b)], [...a.symmetricDifference(b)]],
    [[1, 2, 3, 4], [3], [1, 2], [1, 2, 4]],
  );
  equal(
    [1, 2, 3, 4]
      .values()
      .filter((n) => n % 2)
      .map((n) => n * 2)
      .toArray(),
    [2, 6],
  );
  equal([...[1, 2, 3].values().drop(1).take(1)], [2]);
  equal(await Array.fromAsync([Promise.resolve(1), 2]), [1, 2]);
  equal(
    Object.groupBy([1, 2, 3], (n) => (n % 2 ? "odd" : "even")),
    { odd: [1, 3], even: [2] },
  );
  equal(
    [[3, 1].toSorted(), "a-b".replaceAll("-", "+"), [1, 2].at(-1), 2n ** 64n === 18446744073709551616n],
    [[1, 3], "a+b", 2, true],
  );
  equal(await Promise.try((x) => x, 1), 1);
});

task("recursion", () => {
  let depth = 0;
  const f = () => {
    depth++;
    f();
  };
  throws(f, "stack overflow");
  equal(depth > 3000, true);
});
