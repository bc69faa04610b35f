// Imports the user's module. It is one file: a bundle from windrow push, or a file that was uploaded alone.
import { compileCommonJS, exportsOf, resolve as resolveBuiltin, runCommonJS } from "./builtins.js";
import { readText } from "./archive.js";

let entry;

/** Runs the user's file. As in Node.js, it is an ES module if it cannot be CommonJS. */
export async function importEntry(path) {
  entry = path;
  let compiled;
  try {
    if (!path.endsWith(".mjs")) compiled = compileCommonJS(path);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  if (compiled) runCommonJS(compiled);
  else await import(path);
}

/** Returns the name under which the interpreter knows an imported module. */
export function resolve(name) {
  if (name === "windrow") return "/sdk/windrow/index.js";
  return name === entry || name.startsWith("/sdk/") ? name : resolveBuiltin(name);
}

/** Returns the source of an ES module. */
export function source(id) {
  if (id === entry) return readText(id).replace(/^#!/, "//");
  return [
    `const exports = require("${id}"); export default exports;`,
    ...exportsOf(id).map((name, i) => `const $${i} = exports.${name}; export { $${i} as ${name} };`),
  ].join("\n");
}

/** Completes the import.meta of a module. */
export function meta(object, path) {
  object.url = "file://" + encodeURI(path).replaceAll("?", "%3F").replaceAll("#", "%23");
  object.filename = path;
  object.dirname = path.slice(0, path.lastIndexOf("/"));
}
