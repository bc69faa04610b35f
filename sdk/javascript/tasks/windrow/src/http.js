// HTTP requests through connections. A node sends them, and adds the address and the credentials.
import { askBytes, HTTP } from "./host.js";
import { HostError } from "./errors.js";
import { current } from "./current.js";

const NEWLINE = 10;

/** Returns a function that works like fetch. Its paths are relative to the connection's URL. */
export const http = (connection) => async (path, init) => {
  const request = new Request(new URL(path, "http://connection/"), init), { host } = current();
  return host.fetch ? host.fetch(connection, request) : send(connection, request);
};

/** Sends a request through a connection, or without one to the public internet. */
export async function send(connection, request) {
  const { origin, pathname, search } = new URL(request.url), path = pathname + search;
  const head = { ...(connection ? { connection, path } : { url: origin + path }), method: request.method, headers: Object.fromEntries(request.headers) };
  const line = new TextEncoder().encode(JSON.stringify(head) + "\n"), body = new Uint8Array(await request.arrayBuffer());
  const message = new Uint8Array(line.length + body.length);
  message.set(line);
  message.set(body, line.length);
  const answer = new Uint8Array(exchange(connection, message)), end = answer.indexOf(NEWLINE);
  const { status, headers } = JSON.parse(new TextDecoder().decode(answer.subarray(0, end)));
  const empty = status === 204 || status === 205 || status === 304;
  return new Response(empty ? null : answer.slice(end + 1), { status, headers });
}

function exchange(connection, message) {
  current().throwIfCancelled();
  try {
    return askBytes(current().host, HTTP, message);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    throw new TypeError(`${connection ? `connection ${connection}` : "fetch failed"}: ${error.message}`, { cause: error });
  }
}
