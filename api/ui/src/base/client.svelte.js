/** @import { BodyOf, ItemOf, QueryOf, ResponseOf } from './api.js' */
import { parse } from './exact.js';
import { save } from './files.js';
import { route } from './route.svelte.js';

const TOKEN = 'windrow-token';
// Time in milliseconds for which an early response is valid.
const EARLY = 2000;

/** Problem is an error response of the node. Its status is 0 if there was no response. */
export class Problem extends Error {
  constructor(status, body) {
    super(
      body?.detail ||
        body?.title ||
        (status ? `The node responded with status ${status}` : 'No connection to the node'),
    );
    this.status = status;
    this.code = body?.code ?? '';
  }
}

/** ABSENT is the version of an object that does not exist. */
export const ABSENT = 0;

/** ifVersion returns the headers that make a write fail if somebody else has changed the object since it had this version. */
export function ifVersion(version) {
  if (version === undefined) return {};
  return version === ABSENT ? { 'If-None-Match': '*' } : { 'If-Match': `"${version}"` };
}

class Client {
  token = $state(sessionStorage.getItem(TOKEN) ?? '');
  /** refused is true while the node requires another token. */
  refused = $state(false);
  /** answered is the time of the node's last response, in milliseconds. */
  answered = Date.now();
  /** lost is the time since which the node has not responded, or 0 if it responds. */
  lost = $state(0);
  #early = new Map(); // responses by URL

  useToken(token) {
    sessionStorage.setItem(TOKEN, token);
    this.token = token;
    this.refused = false;
  }

  /** url returns a relative URL, so that the web UI works behind any path. */
  url(path, query = {}) {
    const q = new URLSearchParams();
    for (const [k, v] of Object.entries(query)) if (v !== undefined && v !== '') q.set(k, v);
    if (route.namespace !== 'default') q.set('namespace', route.namespace);
    return `v1/${path}${q.size ? `?${q}` : ''}`;
  }

  /**
   * @param {string} path
   * @param {RequestInit & {query?: object, headers?: Record<string, string>, onprogress?: Function}} [options]
   */
  async fetch(path, { query, headers = {}, ...init } = {}) {
    const token = this.token;
    if (token) headers.Authorization = `Bearer ${token}`;
    let answer;
    try {
      const send = init.onprogress ? fetchWithProgress : fetch;
      answer = await send(this.url(path, query), { ...init, headers, cache: 'no-store' });
    } catch (fault) {
      if (fault.name === 'AbortError') throw fault;
      this.lost ||= this.answered;
      throw new Problem(0);
    }
    this.answered = Date.now();
    this.lost = 0;
    if (answer.ok) return answer;
    if (answer.status === 401 && token === this.token) this.refused = true;
    throw new Problem(answer.status, await answer.json().catch(() => undefined));
  }

  /**
   * get returns the JSON at a path below /v1/. Like all requests, it throws a Problem if it fails.
   * @template {string} Path
   * @param {Path} path
   * @param {QueryOf<'GET', Path>} [query]
   * @param {AbortSignal} [signal]
   * @returns {Promise<ResponseOf<'GET', Path>>}
   */
  async get(path, query, signal) {
    return parse(await (await this.fetch(path, { query, signal })).text());
  }

  /**
   * all returns the items of all pages of a list.
   * @template {string} Path
   * @param {Path} path
   * @param {AbortSignal} [signal]
   * @param {QueryOf<'GET', Path>} [query]
   * @returns {Promise<ItemOf<Path>[]>}
   */
  async all(path, signal, query) {
    const items = [];
    /** @type {{items: ItemOf<Path>[], next_cursor?: string}} */
    let page;
    do {
      page = await this.exact(
        /** @type {string} */ (path),
        { .../** @type {object} */ (query), limit: 1000, cursor: page?.next_cursor },
        signal,
      );
      items.push(...page.items);
    } while (page.next_cursor);
    return items;
  }

  /**
   * exact works like get, but uses the response of early.
   * @template {string} Path
   * @param {Path} path
   * @param {QueryOf<'GET', Path>} [query]
   * @param {AbortSignal} [signal]
   * @returns {Promise<ResponseOf<'GET', Path>>}
   */
  async exact(path, query, signal) {
    const url = this.url(path, query);
    const early = this.#early.get(url);
    this.#early.delete(url);
    return early ?? this.get(path, query, signal);
  }

  /**
   * early requests what the first view needs while its script is loaded. The next
   * call of exact with the same arguments gets the response.
   */
  early(path, query) {
    const url = this.url(path, query);
    const answer = this.exact(path, query);
    const forget = () => this.#early.delete(url);
    this.#early.set(url, answer);
    answer.then(() => setTimeout(forget, EARLY), forget);
    return answer;
  }

  /**
   * post sends JSON with a new idempotency key.
   * @template {string} Path
   * @param {Path} path
   * @param {BodyOf<'POST', Path>} body
   * @param {Record<string, string>} [more] additional headers
   * @param {QueryOf<'POST', Path>} [query]
   * @returns {Promise<ResponseOf<'POST', Path>>}
   */
  async post(path, body, more, query) {
    const headers = { 'Content-Type': 'application/json', 'Idempotency-Key': key(), ...more };
    return (await this.fetch(path, { method: 'POST', query, headers, body: JSON.stringify(body) })).json();
  }

  /**
   * postWithFiles works like post. With files, a list of {name, file}, it sends a form that has the body in one part.
   * @template {string} Path
   * @param {Path} path
   * @param {BodyOf<'POST', Path>} body
   * @param {{part: string, files: {name: string, file: Blob}[], signal: AbortSignal, onprogress: Function}} upload
   * @returns {Promise<ResponseOf<'POST', Path>>}
   */
  async postWithFiles(path, body, { part, files, signal, onprogress }) {
    if (!files.length) return this.post(path, body);
    const form = new FormData();
    form.append(part, JSON.stringify(body));
    for (const { name, file } of files) {
      if (/["\r\n]/.test(name))
        throw new Error(`Browsers can't upload a file named ${name}: remove its quotes and line breaks`);
      form.append(name, file);
    }
    const headers = { 'Idempotency-Key': key() };
    return (await this.fetch(path, { method: 'POST', headers, body: form, signal, onprogress })).json();
  }

  /**
   * put replaces an object. version is the one that the user has seen; see ifVersion.
   * @template {string} Path
   * @param {Path} path
   * @param {BodyOf<'PUT', Path>} body
   * @param {number} [version]
   * @returns {Promise<ResponseOf<'PUT', Path>>}
   */
  async put(path, body, version) {
    const headers = { 'Content-Type': 'application/json', ...ifVersion(version) };
    return (await this.fetch(path, { method: 'PUT', headers, body: JSON.stringify(body) })).json();
  }

  /** download saves a response as a file. A plain link could not send the token. onprogress receives the bytes so far. */
  async download(name, path, query, onprogress) {
    let loaded = 0;
    const counter = new TransformStream({
      transform(piece, stream) {
        loaded += piece.length;
        onprogress?.(loaded);
        stream.enqueue(piece);
      },
    });
    const body = (await this.fetch(path, { query })).body.pipeThrough(counter);
    save(name, await new Response(body, { headers: { 'Content-Type': 'application/octet-stream' } }).blob());
  }

  async remove(path, version) {
    await this.fetch(path, { method: 'DELETE', headers: ifVersion(version) });
  }
}

// fetch cannot report the progress of an upload.
function fetchWithProgress(url, init) {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open(init.method, url);
    for (const [name, value] of Object.entries(init.headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded, total }) => init.onprogress({ loaded, total });
    request.onload = () => resolve(new Response(request.response, { status: request.status }));
    request.onerror = () => reject(new TypeError('The upload failed'));
    request.onabort = () => reject(init.signal.reason);
    init.signal.addEventListener('abort', () => request.abort());
    request.send(init.body);
  });
}

// crypto.randomUUID does not exist if the node is used over plain HTTP.
function key() {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16).padStart(2, '0')).join('');
}

export const client = new Client();
