// Reads modules: ES modules, CommonJS and JSON.
import { evaluate, import as importNow } from "_windrow";
import { folderOf, manifestIn, packageOf, read } from "./paths.js";
import { resolve } from "./resolve.js";

const formats = new Map();

/** Returns "module", "commonjs" or "json". */
function formatOf(path) {
  if (!formats.has(path)) formats.set(path, detected(path));
  return formats.get(path);
}

function detected(path) {
  if (path.endsWith(".json")) return "json";
  if (path.startsWith("/sdk/") || path.endsWith(".mjs")) return "module";
  if (path.endsWith(".cjs")) return "commonjs";
  const type = manifestIn(packageOf(path))?.type;
  if (type === "module" || type === "commonjs") return type;
  const source = read(path);
  try { // as Node.js: what cannot be a script is a module
    compiled.set(path, evaluate(wrapped(source), path));
    return "commonjs";
  } catch (error) {
    if (error instanceof SyntaxError) return /\b(import|export|await)\b/.test(source) ? "module" : "commonjs";
    throw error;
  }
}

const compiled = new Map(); // functions of CommonJS modules that have not run yet

// In one line with the source, so that the numbers of lines stay.
const wrapped = (source) => `(function (exports, require, module, __filename, __dirname) { ${source.replace(/^#!/, "//")}\n})`;

const loaded = new Map(); // CommonJS modules by path

/** Runs a module for require, and returns its exports. */
export function load(path) {
  if (loaded.has(path)) return loaded.get(path).exports;
  const format = formatOf(path);
  if (format === "module") return importNow(path);
  const module = { exports: {}, id: path, filename: path, path: folderOf(path), loaded: false, children: [], paths: [] };
  loaded.set(path, module);
  try {
    if (format === "json") module.exports = parsed(path);
    else functionOf(path).call(module.exports, module.exports, requireFrom(path), module, path, folderOf(path));
  } catch (error) {
    loaded.delete(path);
    throw error;
  }
  module.loaded = true;
  return module.exports;
}

function functionOf(path) {
  const made = compiled.get(path) ?? evaluate(wrapped(read(path)), path);
  compiled.delete(path);
  return made;
}

function parsed(path) {
  try {
    return JSON.parse(read(path));
  } catch (error) {
    throw new SyntaxError(`${path.replace("/app/", "")}: ${error.message}`);
  }
}

function requireFrom(importer) {
  const require = (name) => load(resolve(name, importer, "require"));
  require.resolve = (name) => resolve(name, importer, "require");
  require.cache = {};
  require.main = undefined;
  return require;
}

/** Returns the source of an ES module. For CommonJS and JSON, this is a module that exports their values. */
export function source(path) {
  if (formatOf(path) === "module") return read(path).replace(/^#!/, "//");
  const exports = load(path);
  const names = exports !== null && (typeof exports === "object" || typeof exports === "function") ? Object.keys(exports) : [];
  const usable = names.filter((name) => name !== "default" && /^[A-Za-z_$][\w$]*$/.test(name));
  return [
    'import { load } from "/sdk/windrow/sandbox/modules.js";',
    `const exports = load(${JSON.stringify(path)});`,
    "export default exports;",
    ...usable.map((name, i) => `const $${i} = exports.${name}; export { $${i} as ${name} };`),
  ].join("\n");
}

/** Completes the import.meta of a module. */
export function meta(object, path) {
  object.url = "file://" + encodeURI(path).replaceAll("?", "%3F").replaceAll("#", "%23");
  object.filename = path;
  object.dirname = folderOf(path);
  object.resolve = (name) => "file://" + resolve(name, path);
}
