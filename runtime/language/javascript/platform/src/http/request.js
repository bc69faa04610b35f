// The requests of node:http, on the dispatcher of fetch.
import { addAbortListener, EventEmitter } from "node:events";
import { PassThrough, Writable } from "node:stream";
import { dispatch } from "windrow:dispatcher";
import { notSupported, running } from "windrow:sandbox";
import { IncomingMessage } from "./response.js";

const TOKEN = /^[\w!#$%&'*+.^`|~-]+$/;
const WITHOUT_BODY = ["GET", "HEAD", "DELETE", "OPTIONS", "TRACE"];

const reset = (message) => Object.assign(new Error(message), { code: "ECONNRESET" });

/** Holds options for sockets. The worker pools the connections. */
export class Agent extends EventEmitter {
  constructor(options) {
    super();
    this.options = { ...options };
  }
  destroy() {}
}

function checkOptions(options) {
  const { agent, headers, method, path } = options;
  const own = ["createConnection", "lookup", "socketPath"].find((name) => options[name]);
  if (own) throw notSupported(`the option ${own} of node:http`);
  if (agent?.addRequest || agent?.createConnection) throw notSupported("an agent that opens its own sockets");
  if (Array.isArray(headers)) throw notSupported("an array of headers");
  if (method && !TOKEN.test(method)) throw new TypeError("Method must be a valid HTTP token");
  if (/[^!-\xff]/.test(path)) throw new TypeError("Request path contains unescaped characters");
}

export class ClientRequest extends Writable {
  aborted = false;
  headersSent = false;
  res = null;
  socket = null;
  #options;
  #headers = new Map();
  #body = new PassThrough();
  #length; // of the body, if end has received all of it
  #cancel; // ends the exchange

  constructor(options, callback) {
    running()?.throwIfCancelled();
    super({ autoDestroy: false });
    this.#options = { ...options, ...options.agent?.options };
    checkOptions(this.#options);
    this.protocol = options.protocol;
    this.host = options.hostname || options.host || "localhost";
    this.method = (options.method || "GET").toUpperCase();
    this.path = options.path || "/";
    this.timeout = options.timeout ?? this.#options.timeout;
    if (options.auth) this.setHeader("authorization", `Basic ${Buffer.from(options.auth).toString("base64")}`);
    for (const [name, value] of Object.entries(options.headers ?? {})) this.setHeader(name, value);
    if (options.signal) this.#obey(options.signal);
    if (callback) this.once("response", callback);
  }

  #obey(signal) {
    const abort = () => {
      const error = new Error("The operation was aborted", { cause: signal.reason });
      this.destroy(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    };
    if (signal.aborted) abort();
    else this.once("close", addAbortListener(signal, abort)[Symbol.dispose]);
  }

  setHeader(name, value) {
    if (this.headersSent) throw new Error("Cannot set headers after they are sent");
    if (!TOKEN.test(name) || value === undefined || /[^\t -~\x80-\xff]/.test(value))
      throw new TypeError(`Invalid header "${name}"`);
    this.#headers.set(name.toLowerCase(), value);
    return this;
  }
  getHeader(name) {
    return this.#headers.get(name.toLowerCase());
  }
  getHeaders() {
    return Object.fromEntries(this.#headers);
  }
  hasHeader(name) {
    return this.#headers.has(name.toLowerCase());
  }
  removeHeader(name) {
    this.#headers.delete(name.toLowerCase());
  }

  setTimeout(milliseconds, callback) {
    this.timeout = milliseconds;
    this.socket?.setTimeout(milliseconds);
    return callback ? this.once("timeout", callback) : this;
  }

  // The worker owns the real socket.
  setNoDelay() {}
  setSocketKeepAlive() {}

  abort() {
    if (!this.aborted) process.nextTick(() => this.emit("abort"));
    this.aborted = true;
    this.destroy();
  }

  end(...args) {
    const [data, encoding] = args.filter((arg) => typeof arg !== "function");
    if (!this.headersSent) this.#length = this.writableLength + Buffer.byteLength(data ?? "", encoding);
    return super.end(...args);
  }

  flushHeaders() {
    if (this.headersSent) return;
    this.headersSent = true;
    const { host, ...headers } = this.getHeaders();
    const hasBody = this.#length !== 0 || !WITHOUT_BODY.includes(this.method);
    if (headers["transfer-encoding"] === "chunked")
      delete headers["transfer-encoding"]; // the dispatcher's default
    else if (hasBody && this.#length !== undefined) headers["content-length"] ??= this.#length;
    if (Array.isArray(headers.cookie)) headers.cookie = headers.cookie.join("; ");
    const address = /^[^[].*:/.test(this.host) ? `[${this.host}]` : this.host;
    const { origin } = new URL(`${this.protocol}//${address}:${this.#options.port || ""}`);
    const socketOptions = { ...this.#options, path: undefined, signal: undefined, timeout: this.timeout };
    const body = hasBody ? this.#body : null;
    dispatch({ origin, host, method: this.method, path: this.path, headers, body, socketOptions }, this.#handler());
  }

  // Events wait for the next tick, because the dispatcher would take a listener's exception for a broken response.
  #handler() {
    const later = (run) => process.nextTick(() => this.destroyed || run());
    return {
      onConnect: (cancel) => (this.#cancel = cancel),
      onSocket: (socket) => {
        this.socket = socket.on("timeout", () => this.emit("timeout"));
        later(() => this.emit("socket", socket));
      },
      onHeaders: (statusCode, raw, read, statusMessage) => {
        if (statusCode < 200) return;
        const rawHeaders = raw.map((bytes) => bytes.toString("latin1"));
        this.res = new IncomingMessage(this, { statusCode, statusMessage, rawHeaders, read });
        later(() => this.emit("response", this.res) || this.res.resume());
      },
      onData: (bytes) => {
        later(() => this.res.push(bytes));
        return this.res.readableLength < this.res.readableHighWaterMark;
      },
      onComplete: () =>
        later(() => {
          this.res.complete = true;
          this.res.push(null);
        }),
      onError: (error) => later(() => this.destroy(this.res || error.code === "UND_ERR_SOCKET" ? undefined : error)),
    };
  }

  _write(bytes, encoding, done) {
    this.flushHeaders();
    this.#body.write(bytes, done);
  }

  _final(done) {
    this.flushHeaders();
    this.#body.end();
    done();
  }

  _destroy(error, done) {
    this.#cancel?.();
    if (this.res && !this.res.complete) this.res.destroy(reset("aborted"));
    done(error ?? (this.res ? null : reset("socket hang up")));
  }
}
