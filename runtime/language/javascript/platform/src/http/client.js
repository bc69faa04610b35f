import { urlToHttpOptions } from "node:url";

/** Returns what node:http and node:https each have for their protocol. */
export function clientFor(protocol, { Agent, ClientRequest }) {
  const client = { Agent, globalAgent: new Agent(), request, get: (...args) => request(...args).end() };

  /** Accepts a URL, options or both, and a callback. */
  function request(...args) {
    const callback = typeof args.at(-1) === "function" ? args.pop() : undefined;
    if (typeof args[0] === "string" || args[0] instanceof URL) args[0] = urlToHttpOptions(new URL(args[0]));
    const options = Object.assign({}, ...args);
    options.agent ??= client.globalAgent;
    options.protocol ||= protocol;
    if (options.protocol !== protocol)
      throw new TypeError(`Protocol "${options.protocol}" not supported. Expected "${protocol}"`);
    return new ClientRequest(options, callback);
  }

  return client;
}
