// Headers, Request and Response, and fetch.
import { bytesOf } from "./bytes.js";
import { send } from "../src/http.js";

const nameOf = (name) => {
  if (!/^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/.test(name)) throw new TypeError(`${name} is not a name for a header`);
  return String(name).toLowerCase();
};

export class Headers {
  #list = new Map();
  constructor(from = {}) {
    const pairs = typeof from?.[Symbol.iterator] === "function" ? from : Object.entries(from ?? {});
    for (const [name, value] of pairs) this.append(name, value);
  }
  append(name, value) {
    const before = this.#list.get(nameOf(name));
    this.#list.set(nameOf(name), before === undefined ? String(value).trim() : `${before}, ${String(value).trim()}`);
  }
  set(name, value) {
    this.#list.set(nameOf(name), String(value).trim());
  }
  get(name) {
    return this.#list.get(nameOf(name)) ?? null;
  }
  has(name) {
    return this.#list.has(nameOf(name));
  }
  delete(name) {
    this.#list.delete(nameOf(name));
  }
  forEach(callback, self) {
    for (const [name, value] of this) callback.call(self, value, name, this);
  }
  *entries() {
    for (const name of [...this.#list.keys()].sort()) yield [name, this.#list.get(name)];
  }
  *keys() {
    for (const [name] of this) yield name;
  }
  *values() {
    for (const [, value] of this) yield value;
  }
  [Symbol.iterator]() {
    return this.entries();
  }
}

/** Returns the bytes and the type of a body. */
function read(body) {
  if (body === null || body === undefined) return [new Uint8Array(0)];
  if (body instanceof ArrayBuffer || ArrayBuffer.isView(body)) return [bytesOf(body).slice()];
  if (body instanceof URLSearchParams) return [new TextEncoder().encode(String(body)), "application/x-www-form-urlencoded;charset=UTF-8"];
  if (typeof body === "object") throw new TypeError("a body must be a text, bytes or URLSearchParams: use JSON.stringify for other values");
  return [new TextEncoder().encode(String(body)), "text/plain;charset=UTF-8"];
}

class Body {
  #bytes;
  bodyUsed = false;
  constructor(body, headers) {
    const [bytes, type] = read(body);
    this.#bytes = bytes;
    this.headers = new Headers(headers);
    if (type && !this.headers.has("content-type")) this.headers.set("content-type", type);
  }
  async bytes() {
    if (this.bodyUsed) throw new TypeError("Body is unusable: Body has already been read");
    this.bodyUsed = true;
    return this.#bytes;
  }
  async arrayBuffer() {
    return (await this.bytes()).buffer;
  }
  async text() {
    return new TextDecoder().decode(await this.bytes());
  }
  async json() {
    return JSON.parse(await this.text());
  }
  /** Returns an unread copy of the body, for clone. */
  copy() {
    if (this.bodyUsed) throw new TypeError("cannot clone a body that has been read");
    return this.#bytes;
  }
}

const upper = new Set(["DELETE", "GET", "HEAD", "OPTIONS", "POST", "PUT"]);

export class Request extends Body {
  constructor(from, { method, headers, body, signal, redirect } = {}) {
    const other = from instanceof Request ? from : undefined;
    super(body ?? other?.copy(), headers ?? other?.headers);
    this.url = other ? other.url : new URL(from).href;
    method ??= other?.method ?? "GET";
    this.method = upper.has(method.toUpperCase()) ? method.toUpperCase() : method;
    this.redirect = redirect ?? other?.redirect ?? "follow";
    this.signal = signal ?? other?.signal ?? new AbortController().signal;
    if (body !== undefined && body !== null && (this.method === "GET" || this.method === "HEAD")) {
      throw new TypeError("Request with GET/HEAD method cannot have body");
    }
  }
  clone() {
    return new Request(this);
  }
}

export class Response extends Body {
  constructor(body = null, { status = 200, statusText = "", headers } = {}) {
    if (!(status >= 200 && status <= 599)) throw new RangeError("the status of a response must be from 200 to 599");
    super(body, headers);
    Object.assign(this, { status, statusText, ok: status < 300, type: "default", url: "", redirected: false });
  }
  static json(value, init = {}) {
    const headers = new Headers(init.headers);
    if (!headers.has("content-type")) headers.set("content-type", "application/json");
    return new Response(JSON.stringify(value), { ...init, headers });
  }
  clone() {
    return new Response(this.copy(), this);
  }
}

const REDIRECTS = [301, 302, 303, 307, 308], MAX_REDIRECTS = 20;

/** Sends a request to the public internet. The node checks each host, also after a redirect. */
export async function fetch(target, init) {
  let request = new Request(target, init);
  for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
    request.signal.throwIfAborted();
    const { username, password } = new URL(request.url);
    if (username || password) throw new TypeError("fetch failed: the URL contains credentials");
    const response = await send(undefined, request.clone()), location = response.headers.get("location");
    if (!REDIRECTS.includes(response.status) || location === null || request.redirect === "manual") {
      return Object.assign(response, { url: request.url, redirected: redirects > 0 });
    }
    if (request.redirect === "error") throw new TypeError("fetch failed: unexpected redirect");
    request = redirected(request, response.status, new URL(location, request.url));
  }
  throw new TypeError("fetch failed: too many redirects");
}

/** Returns the request that follows a redirect, as the Fetch standard defines it. */
function redirected(request, status, to) {
  const headers = new Headers(request.headers);
  const toGet = status === 303 ? request.method !== "HEAD" : status < 303 && request.method === "POST";
  if (toGet) for (const name of ["content-encoding", "content-language", "content-location", "content-type"]) headers.delete(name);
  if (to.origin !== new URL(request.url).origin) for (const name of ["authorization", "cookie"]) headers.delete(name);
  const body = toGet || !request.copy().length ? undefined : request.copy();
  return new Request(to.href, { method: toGet ? "GET" : request.method, headers, body, signal: request.signal });
}
