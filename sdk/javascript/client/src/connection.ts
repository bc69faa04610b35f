import type { Problem } from "./api.js";
import { APIError, UnreachableError } from "./errors.js";

/** How to reach a cluster. In Node.js, the variables of the command line apply to what is not set: `WINDROW_SERVER` and others. */
export interface Options {
  /**
   * The addresses of one or more nodes of the same cluster. The client uses one of them until it fails, and then the next.
   * The default is "http://127.0.0.1:8080", and in a browser the address of the page.
   */
  servers?: string | readonly string[];
  namespace?: string;
  /** The access token. */
  token?: string;
  /** The number of seconds for which a failed request is repeated. The default is 15. With 0, each server is tried once. */
  retryFor?: number;
  /** Replaces the global `fetch`. */
  fetch?: typeof fetch;
}

/** A request to the cluster, which can need several attempts. */
export interface Request {
  method: string;
  /** The path with its parameters, without those that the client adds. */
  path: string;
  query?: Record<string, unknown>;
  body?: string;
  contentType?: string;
  accept?: string;
  /** Repeats with the same key have no further effect. POST requests without a key get one. */
  key?: string | undefined;
  /** The person who answers an approval. */
  user?: string | undefined;
  /** The number of seconds for which the server can wait before it answers. */
  wait?: number;
  /** The number of additional seconds that the server may need for a large request. */
  extraTime?: number;
  signal?: AbortSignal | undefined;
  /** Leaves the body of the response to the caller. */
  stream?: boolean;
}

const attemptTime = 30_000;
const unavailable = [429, 502, 503, 504];
const environment: Record<string, string | undefined> = (globalThis as any).process?.env ?? {};

/** Sends requests to the servers of a cluster. */
export class Connection {
  readonly servers: readonly string[];
  /** The highest log index in a response. Reads ask for data that is at least as new. */
  index = 0;
  readonly #options: Options;
  #current = 0;

  constructor(options: Options) {
    const here = globalThis.location?.origin;
    const servers = options.servers ?? environment.WINDROW_SERVER ?? here ?? "http://127.0.0.1:8080";
    this.servers = (typeof servers === "string" ? servers.split(",") : servers).map((server) => address(server, here));
    this.#options = options;
  }

  /** Returns the first answer that is not an error, and tries the next server after each failure. */
  async send(request: Request): Promise<Answer> {
    const { retryFor = 15 } = this.#options;
    const key = request.method === "POST" ? request.key || newIdempotencyKey() : undefined;
    const headers = this.#headers(request, key);
    if (key && !request.key && retryFor < 240) headers.set("Idempotency-Key-TTL", "5m");
    const isRead = request.method === "GET";
    const end = Date.now() + retryFor * 1000;
    let unknown = false; // an earlier attempt may have reached a server
    let last: unknown;
    for (let round = 0; ; round++) {
      let pause = backoff(round);
      let hopeless = 0;
      for (const _ of this.servers) {
        const current = this.#current;
        const answer = await this.#attempt(request, headers, this.servers[current]!).catch((error: unknown) => ({
          error,
        }));
        if ("error" in answer) {
          request.signal?.throwIfAborted();
          last = answer.error;
          unknown ||= !notSent(last);
          if (isHopeless(last)) hopeless++;
        } else {
          const { ok, status, headers } = answer.response;
          if (ok || (status === 404 && request.method === "DELETE" && unknown)) return answer;
          const error = refusal(answer);
          if (!unavailable.includes(status)) throw error;
          last = error;
          unknown ||= error.code === "unknown_outcome";
          // Retry-After has whole seconds, but an election needs less than one.
          if (error.code !== "no_leader") pause = Math.max(pause, Number(headers.get("Retry-After")) * 1000 || 0);
        }
        if (this.#current === current) this.#current = (current + 1) % this.servers.length;
      }
      if (hopeless === this.servers.length || Date.now() + pause > end) {
        if (last instanceof APIError && (isRead || !unknown)) throw last;
        throw new UnreachableError(this.servers, unknown && !isRead, key, last);
      }
      await sleep(pause, request.signal);
    }
  }

  /** Sends a request and returns the JSON in the response. */
  async json<T>(request: Request): Promise<T> {
    const { text } = await this.send(request);
    return (text ? JSON.parse(text) : undefined) as T;
  }

  #headers(request: Request, key: string | undefined): Headers {
    const { token = environment.WINDROW_TOKEN, namespace = environment.WINDROW_NAMESPACE } = this.#options;
    const headers: Record<string, string> = { Accept: request.accept ?? "application/json" };
    if (token) headers.Authorization = `Bearer ${token}`;
    if (namespace) headers["X-Windrow-Namespace"] = namespace;
    if (request.user) headers["X-Windrow-User"] = request.user;
    if (request.body !== undefined) headers["Content-Type"] = request.contentType ?? "application/json";
    if (key) headers["Idempotency-Key"] = key;
    addTrace(headers);
    return new Headers(Object.entries(headers).map(([name, value]) => [name, utf8(value)]));
  }

  async #attempt(request: Request, headers: Headers, server: string): Promise<Answer> {
    const query = new URLSearchParams();
    for (const [name, value] of Object.entries(request.query ?? {})) {
      for (const one of Array.isArray(value) ? value : [value])
        if (one !== undefined && one !== "") query.append(name, String(one));
    }
    if (request.wait) query.set("wait", `${request.wait}s`);
    if (request.method === "GET" && this.index) query.set("min_index", String(this.index));
    const url = `${server}${request.path}${query.size ? `?${query}` : ""}`;
    const limit = new Limit(attemptTime + ((request.wait ?? 0) + (request.extraTime ?? 0)) * 1000, request.signal);
    const send = this.#options.fetch ?? fetch;
    try {
      const response = await send(url, {
        method: request.method,
        headers,
        body: request.body ?? null,
        signal: limit.signal,
      });
      this.index = Math.max(this.index, Number(response.headers.get("X-Windrow-Index")) || 0);
      if (request.stream && response.ok) return { response, text: "", limit };
      const text = await response.text();
      limit.clear();
      return { response, text, limit };
    } catch (error) {
      limit.clear();
      throw error;
    }
  }
}

/** A response. That to a request for a stream has no text yet, and `limit` still applies to it. */
export interface Answer {
  response: Response;
  text: string;
  limit: Limit;
}

/** Aborts a request when the caller wants it, or when a server has been silent for too long. */
export class Limit {
  readonly #controller = new AbortController();
  readonly #caller: AbortSignal | undefined;
  readonly #abort = () => this.#controller.abort(this.#caller?.reason);
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(milliseconds: number, caller: AbortSignal | undefined) {
    this.#caller = caller;
    if (caller?.aborted) this.#abort();
    caller?.addEventListener("abort", this.#abort);
    this.restart(milliseconds);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  restart(milliseconds: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(
      () => this.#controller.abort(new Error("the server took too long to respond")),
      milliseconds,
    );
  }

  clear(): void {
    clearTimeout(this.#timer);
    this.#caller?.removeEventListener("abort", this.#abort);
  }
}

/** Returns a random key. Submissions with the same key create one task, even from several programs. */
export function newIdempotencyKey(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Returns a pause that doubles up to a second. Clients differ a little, so that they do not repeat in step. */
export function backoff(round: number): number {
  return Math.min(50 * 2 ** round, 1000) * (1 - Math.random() / 3);
}

export function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    const abort = () => {
      clearTimeout(timer);
      reject(signal?.reason);
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener("abort", abort);
      resolve();
    }, milliseconds);
    signal?.addEventListener("abort", abort, { once: true });
  });
}

/**
 * Lets tasks continue the active trace if the program uses OpenTelemetry. All copies of its package `@opentelemetry/api` share
 * one object, which is found by this symbol.
 */
function addTrace(headers: Record<string, string>): void {
  const api = (globalThis as any)[Symbol.for("opentelemetry.js.api.1")];
  const set = (carrier: typeof headers, name: string, value: string) => {
    if (name === "traceparent" || name === "tracestate") carrier[name] = value;
  };
  if (api?.context && api.propagation) api.propagation.inject(api.context.active(), headers, { set });
}

/** Returns a text whose characters are the bytes of its UTF-8 form, as fetch expects it in headers. */
function utf8(text: string): string {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join("");
}

function address(server: string, base: string | undefined): string {
  const text = server.trim();
  const url = new URL(/^(https?:\/\/|\/)/.test(text) ? text : `http://${text}`, base);
  if (url.search || url.hash || url.username)
    throw new TypeError(`server address ${server}: use http://HOST:PORT or https://HOST:PORT`);
  return url.href.replace(/\/+$/, "");
}

function refusal({ response, text }: Answer): APIError {
  try {
    return new APIError(response.status, JSON.parse(text) as Problem);
  } catch {
    const [line = ""] = text.trim().split("\n"); // a proxy has answered
    return new APIError(
      response.status,
      line ? { detail: `the response is not from Windrow: ${line.slice(0, 200)}` } : {},
    );
  }
}

/** Returns the code of a network error in Node.js. Browsers give no reason. */
function codeOf(error: unknown): string {
  const cause = error instanceof Error ? (error.cause as { code?: unknown } | undefined) : undefined;
  return String(cause?.code ?? "");
}

/** Reports whether a failed request has certainly not reached a server. */
function notSent(error: unknown): boolean {
  return (
    /^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$/.test(codeOf(error)) ||
    isHopeless(error)
  );
}

/** Reports whether a repeat cannot help, because the address or the certificate is wrong. */
function isHopeless(error: unknown): boolean {
  return /^ENOTFOUND$|CERT|^ERR_SSL/.test(codeOf(error));
}
