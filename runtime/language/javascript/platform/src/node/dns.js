// Address lookups, for drivers that resolve a name before they connect.
import { isIP } from "node:net";
import { resolveHost } from "windrow:sandbox";
import { withCallback } from "../callable.js";

function addresses(host, family) {
  if (isIP(host)) return [host];
  const { found, hidden, by_name: byName } = resolveHost(host);
  const all = hidden || (found && byName) ? [host] : (found ?? []); // a task can reach these only by name
  const matching = all.filter((address) => !family || family === (isIP(address) || 4));
  if (matching.length) return matching;
  throw Object.assign(new Error(`no address for ${host}`), { code: all.length ? "ENODATA" : "ENOTFOUND" });
}

function find(host, options) {
  const family = typeof options === "number" ? options : options?.family;
  const all = addresses(host, family).map((address) => ({ address, family: isIP(address) || 4 }));
  return options?.all ? all : all[0];
}

function lookup(...args) {
  const callback = args.pop();
  withCallback(find)(...args, (error, found) =>
    found?.address ? callback(null, found.address, found.family) : callback(error, found),
  );
}
lookup[Symbol.for("nodejs.util.promisify.custom")] = async (...args) => find(...args);

class Resolver {
  resolve4 = withCallback((host) => addresses(host, 4));
  resolve6 = withCallback((host) => addresses(host, 6));
}

export default { ...new Resolver(), Resolver, lookup };
