// A shorthand for fetch through a connection.
import { ask, DESCRIBE } from "./host.js";
import { current } from "./current.js";

/** Returns a function that works like fetch, but follows no redirects. It accepts paths, and URLs below the connection's. */
export const http = (connection) => async (target, init) => {
  const { host } = current();
  const root = new URL(`http://${connection}/`);
  let url = new URL(target.url ?? target, root);
  if (url.origin !== root.origin && !host.fetch) url = root.origin + pathBelow(host, connection, url);
  const options = { redirect: "manual", ...init };
  const resource = target instanceof Request ? new Request(url, target) : url;
  return host.fetch ? host.fetch(connection, new Request(resource, options)) : fetch(resource, options);
};

/** Returns the part of a URL that follows the connection's own. */
function pathBelow(host, connection, url) {
  const base = new URL(JSON.parse(ask(host, DESCRIBE, connection))?.base_url || `http://${connection}`);
  const prefix = base.pathname.replace(/\/$/, "");
  if (url.origin !== base.origin || !`${url.pathname}/`.startsWith(`${prefix}/`)) {
    throw new TypeError(
      `${url.origin}${url.pathname} is outside the connection ${connection}: pass a path, or use fetch`,
    );
  }
  return url.pathname.slice(prefix.length) + url.search;
}
