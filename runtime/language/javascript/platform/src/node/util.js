import util from "util/";

// The package copies the methods of Atomics while it loads, but never calls them.
globalThis.Atomics = {};
const { format, formatWithOptions, inspect, stripVTControlCharacters } = require("node-inspect-extracted");
delete globalThis.Atomics;

// The package has a symbol of its own for this.
const custom = Symbol.for("nodejs.util.promisify.custom");

function promisify(original) {
  if (original === setTimeout) return require("node:timers/promises").setTimeout;
  if (original === setImmediate) return require("node:timers/promises").setImmediate;
  return original?.[custom] ?? util.promisify(original);
}
promisify.custom = custom;

const toUSVString = (text) => String(text).toWellFormed();

export default {
  ...util,
  TextDecoder,
  TextEncoder,
  format,
  formatWithOptions,
  inspect,
  promisify,
  stripVTControlCharacters,
  toUSVString,
  types: { ...util.types, isPromise: (value) => value instanceof Promise },
};
