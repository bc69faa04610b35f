// Compares the sandbox's URL with that of Node.js.
import { URL as Ours } from "../sandbox/url.js";
import { URLSearchParams as OurParams } from "../sandbox/urlencode.js";
import assert from "node:assert/strict";
import { test } from "node:test";

const properties = [
  "href",
  "origin",
  "protocol",
  "username",
  "password",
  "host",
  "hostname",
  "port",
  "pathname",
  "search",
  "hash",
];
const parts = [
  "http:",
  "https:",
  "//",
  "/",
  "\\",
  "a",
  "b.c",
  "..",
  ".",
  "%2e",
  "?",
  "#",
  "@",
  ":",
  "80",
  "443",
  "8080",
  "é",
  "ü.de",
  "[::1]",
  "127.0.0.1",
  "0x7f.1",
  "file:",
  "mailto:x",
  " ",
  "%41",
  "%zz",
  "q=1",
  "&",
  "+",
  "localhost",
];
const bases = [undefined, "http://h.com/a/b?q#f", "file:///x/y", "foo://h/p/q"];

function show(URL, text, base) {
  try {
    const url = new URL(text, base);
    return properties.map((name) => `${name}=${url[name]}`);
  } catch (error) {
    return error.name;
  }
}

test("URL_isThatOfNode", () => {
  let seed = 7;
  const random = (n) => Math.floor((seed = (seed * 1103515245 + 12345) % 2 ** 31) / 65536) % n;
  for (let i = 0; i < 10_000; i++) {
    let text = ["", "http://", "https://", "file:///", "foo://"][random(5)];
    for (let n = random(6); n >= 0; n--) text += parts[random(parts.length)];
    const base = bases[random(bases.length)];
    assert.deepEqual(show(Ours, text, base), show(URL, text, base), JSON.stringify([text, base]));
  }
});

test("URL_canBeChanged", () => {
  const changes = [
    ["host", "b.org:81"],
    ["port", "99"],
    ["port", ""],
    ["protocol", "http"],
    ["pathname", "/x y?#"],
    ["search", "a=1 2"],
    ["hash", "é"],
    ["username", "me:"],
    ["hostname", "c d"],
    ["search", ""],
  ];
  const [ours, theirs] = [Ours, URL].map((Class) => new Class("https://a.com/p?q=1"));
  for (const [name, value] of changes) {
    ours[name] = theirs[name] = value;
    assert.equal(ours.href, theirs.href, name);
  }
  for (const url of [ours, theirs]) {
    url.searchParams.append("k é", "v&+ ");
    url.searchParams.set("z", "1");
    url.searchParams.sort();
  }
  assert.equal(ours.href, theirs.href);
  for (const from of ["?a=1&a=2&b", "a=%41+b&&=x", { a: 1 }, [["x", "y"]]])
    assert.equal(String(new OurParams(from)), String(new URLSearchParams(from)));
});
