// Carries the requests of fetch and node:http over HTTP/1.1. undici's own transport needs WebAssembly.
// Each request has its own socket, because the worker pools the real connections.
import { HTTPParser } from "http-parser-js";
import net from "node:net";
import tls from "node:tls";
import { holdWaits } from "windrow:sandbox";

HTTPParser.encoding = "latin1";

const MAX_RUNNING = 20; // of an attempt's 32 streams
const running = new Set();
const queued = new Set();

function startQueued() {
  for (const exchange of queued) {
    if (running.size === MAX_RUNNING) {
      for (const other of running) other.readAhead(); // the code may read no body before it has all responses
      return;
    }
    queued.delete(exchange);
    running.add(exchange);
    exchange.start();
  }
}

/**
 * One request with its response. It calls either onComplete or onError of its handler, once. Both are undici's, and
 * node:http adds request.host, request.socketOptions and handler.onSocket.
 */
class Exchange {
  #request;
  #handler;
  #socket;
  #readsAhead = false;
  #release = holdWaits(() => this.readAhead());

  constructor(request, handler) {
    this.#request = request;
    this.#handler = handler;
  }

  start() {
    const { protocol, hostname, port, host } = new URL(this.#request.origin);
    const [transport, usualPort] = protocol === "https:" ? [tls, 443] : [net, 80];
    this.#socket = transport.connect({
      ...this.#request.socketOptions,
      host: hostname.replace(/^\[|\]$/g, ""),
      port: port || usualPort,
    });
    this.#receive();
    this.#handler.onSocket?.(this.#socket);
    this.#send(this.#request.host ?? host).catch((error) => this.end(error));
  }

  /** Lets the response collect in memory, so that it ends even if nobody reads it. It returns true the first time. */
  readAhead() {
    if (this.#readsAhead) return false;
    this.#readsAhead = true;
    this.#socket?.resume();
    return true;
  }

  end(error) {
    if (!running.delete(this) && !queued.delete(this)) return;
    if (!error) this.#socket.removeAllListeners("data"); // to node-fetch, a listener means that the body was cut off
    this.#socket?.destroy();
    this.#release();
    if (error) this.#handler.onError(error);
    else this.#handler.onComplete([]);
    startQueued();
  }

  async #send(host) {
    const { method, path, body } = this.#request;
    const headers = new Map(Object.entries(this.#request.headers).map(([name, value]) => [name.toLowerCase(), value]));
    for (const name of ["transfer-encoding", "upgrade", "expect"]) {
      if (headers.has(name)) throw new Error(`invalid ${name} header`);
    }
    let left = parseInt(headers.get("content-length")); // fetch appends its own to the caller's
    const isChunked = body && Number.isNaN(left);
    if (isChunked) headers.set("transfer-encoding", "chunked").delete("content-length");
    else if (left >= 0) headers.set("content-length", left);
    if (/\b(br|zstd)\b/.test(headers.get("accept-encoding"))) headers.set("accept-encoding", "gzip, deflate"); // all that we have
    headers.set("host", host);

    const write = (data) => new Promise((resolve) => this.#socket.write(data, "latin1", resolve));
    const lines = [...headers].flatMap(([name, values]) => [values].flat().map((value) => `${name}: ${value}\r\n`));
    await write(`${method} ${path} HTTP/1.1\r\n${lines.join("")}\r\n`);
    for await (const chunk of body ?? []) {
      const bytes = chunk instanceof Uint8Array ? chunk : Buffer.from(chunk);
      left -= bytes.length;
      if (left < 0 || this.#socket.destroyed) break;
      if (!bytes.length) continue; // an empty chunk would end the body
      for (const part of isChunked ? [`${bytes.length.toString(16)}\r\n`, bytes, "\r\n"] : [bytes]) await write(part);
    }
    if (isChunked) await write("0\r\n\r\n");
    else if (left) throw new Error("Request body length does not match content-length header");
  }

  #receive() {
    const socket = this.#socket;
    const parser = new HTTPParser(HTTPParser.RESPONSE);
    let isFinal = false; // responses such as 103 come before the real one
    parser[HTTPParser.kOnHeadersComplete] = ({ statusCode, statusMessage, headers }) => {
      isFinal = statusCode >= 200;
      const raw = headers.map((text) => Buffer.from(text, "latin1"));
      this.#handler.onHeaders(statusCode, raw, () => socket.resume(), statusMessage);
      const hasNoBody = this.#request.method === "HEAD" || statusCode === 204 || statusCode === 304;
      return Number(hasNoBody);
    };
    parser[HTTPParser.kOnBody] = (bytes) => {
      if (this.#handler.onData(bytes) === false && !this.#readsAhead) socket.pause();
    };
    parser[HTTPParser.kOnMessageComplete] = () => isFinal && this.end();
    socket.on("data", (bytes) => {
      try {
        const outcome = parser.execute(bytes);
        if (outcome instanceof Error) throw outcome;
      } catch (error) {
        this.end(error);
      }
    });
    socket.on("error", (error) => this.end(error));
    socket.on("end", () => {
      parser.finish(); // completes a body without a length
      this.end(Object.assign(new Error("other side closed"), { code: "UND_ERR_SOCKET" }));
    });
  }
}

function dispatch(request, handler) {
  const exchange = new Exchange(request, handler);
  queued.add(exchange);
  handler.onConnect((reason) => exchange.end(reason || new DOMException("The operation was aborted.", "AbortError")));
  startQueued();
}

export default { dispatch };
