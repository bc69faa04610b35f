// Percent-encoding of URLs, and URLSearchParams.

const encoder = new TextEncoder(),
  decoder = new TextDecoder("utf-8", { ignoreBOM: true });

const hex = (byte) => "%" + byte.toString(16).toUpperCase().padStart(2, "0");

// Characters that each part of a URL encodes, besides controls and those beyond ASCII.
export const FRAGMENT = ' "<>`',
  QUERY = ' "#<>',
  SPECIAL_QUERY = QUERY + "'",
  PATH = QUERY + "?`{}",
  USER = PATH + "/:;=@[\\]^|";

/** Encodes controls, characters beyond ASCII, and those of a set. */
export function percentEncode(text, set = "") {
  if (/^[!$%&'()*+,\-./0-9:;=@A-Z_a-z~]*$/.test(text) && set !== USER && set !== SPECIAL_QUERY) return text;
  let result = "";
  for (const character of text.toWellFormed()) {
    const code = character.codePointAt(0);
    if (code > 0x1f && code < 0x7f && !set.includes(character)) result += character;
    else for (const byte of encoder.encode(character)) result += hex(byte);
  }
  return result;
}

export function percentDecode(text) {
  if (!text.includes("%")) return text;
  const bytes = encoder.encode(text),
    result = new Uint8Array(bytes.length);
  let size = 0;
  for (let i = 0; i < bytes.length; i++) {
    const digits = bytes[i] === 37 ? String.fromCharCode(bytes[i + 1], bytes[i + 2]) : "";
    const encoded = /^[0-9a-f]{2}$/i.test(digits);
    result[size++] = encoded ? parseInt(digits, 16) : bytes[i];
    if (encoded) i += 2;
  }
  return decoder.decode(result.subarray(0, size));
}

const formEncode = (text) =>
  Array.from(encoder.encode(text), (byte) =>
    byte === 32 ? "+" : /[*\-.0-9A-Z_a-z]/.test(String.fromCharCode(byte)) ? String.fromCharCode(byte) : hex(byte),
  ).join("");

const formDecode = (text) => percentDecode(text.replaceAll("+", " "));

const changed = Symbol("changed");

export class URLSearchParams {
  #list = [];
  constructor(from = "") {
    if (from !== null && typeof from === "object") {
      const pairs = typeof from[Symbol.iterator] === "function" ? [...from] : Object.entries(from);
      for (const pair of pairs) {
        const parts = typeof pair === "string" ? [] : [...pair];
        if (parts.length !== 2) throw new TypeError("each entry must be a name and a value");
        this.#list.push(parts.map((part) => String(part).toWellFormed()));
      }
    } else {
      this.replace(String(from).replace(/^\?/, ""));
    }
  }
  /** Reads a query. Only URL calls it. */
  replace(query) {
    this.#list = query
      .split("&")
      .filter(Boolean)
      .map((part) => {
        const at = part.indexOf("=");
        return at < 0 ? [formDecode(part), ""] : [formDecode(part.slice(0, at)), formDecode(part.slice(at + 1))];
      });
  }
  /** Calls a function after each change. Only URL calls it. */
  watch(callback) {
    Object.defineProperty(this, changed, { value: callback });
  }
  get size() {
    return this.#list.length;
  }
  append(name, value) {
    this.#list.push([String(name).toWellFormed(), String(value).toWellFormed()]);
    this[changed]?.();
  }
  delete(name, value) {
    this.#list = this.#list.filter(([k, v]) => k !== String(name) || (value !== undefined && v !== String(value)));
    this[changed]?.();
  }
  get(name) {
    return this.#list.find(([k]) => k === String(name))?.[1] ?? null;
  }
  getAll(name) {
    return this.#list.filter(([k]) => k === String(name)).map(([, v]) => v);
  }
  has(name, value) {
    return this.#list.some(([k, v]) => k === String(name) && (value === undefined || v === String(value)));
  }
  set(name, value) {
    const first = this.#list.find(([k]) => k === String(name));
    if (!first) return this.append(name, value);
    first[1] = String(value).toWellFormed();
    this.#list = this.#list.filter((pair) => pair === first || pair[0] !== first[0]);
    this[changed]?.();
  }
  sort() {
    this.#list.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
    this[changed]?.();
  }
  forEach(callback, self) {
    for (const [name, value] of this) callback.call(self, value, name, this);
  }
  *entries() {
    for (const [name, value] of this.#list) yield [name, value];
  }
  *keys() {
    for (const [name] of this.#list) yield name;
  }
  *values() {
    for (const [, value] of this.#list) yield value;
  }
  [Symbol.iterator]() {
    return this.entries();
  }
  toString() {
    return this.#list.map(([name, value]) => formEncode(name) + "=" + formEncode(value)).join("&");
  }
}
