// Loads the libraries of runtime/language/javascript/platform on first use: web APIs, and the modules of Node.js.
import { call, decode, encode, evaluate, exists, fromBase64, fromHex, read, toBase64, toHex } from "_windrow";
import { ask, askBytes, COMPUTE, REFUSE, RESOLVE } from "../src/host.js";
import { holdWaits, Stream } from "./streams.js";
import { readText } from "./archive.js";
import { running } from "../src/current.js";
import * as windrow from "../index.js";

const FOLDER = "/sdk/windrow/platform/";
const host = { call, read };

const recorded = (name) => JSON.parse(readText(`${FOLDER}${name}.json`));

/** Calls a function of runtime/compute with up to four Uint8Arrays, and returns an ArrayBuffer. */
function compute(name, options, ...inputs) {
  const sizes = inputs.map((input) => input.length);
  const header = new Uint8Array(encode(JSON.stringify({ ...options, function: name, sizes }) + "\n"));
  const message = new Uint8Array(sizes.reduce((a, b) => a + b, header.length));
  let at = 0;
  for (const part of [header, ...inputs]) {
    message.set(part, at);
    at += part.length;
  }
  return askBytes(host, COMPUTE, message);
}

const notSupported = (what) =>
  Object.assign(new Error(`${what} is not supported in Windrow`), { code: "ERR_NOT_SUPPORTED" });
const resolveHost = (name) => JSON.parse(ask(host, RESOLVE, JSON.stringify({ host: name })));

/** The exports of Node.js that are plain data, by module. A placeholder could not notice that code compares or tests it. */
const nodeConstants = recorded("constants");

/** The libraries import this as "windrow:sandbox". */
const sandbox = {
  addPlaceholders,
  compute,
  decode,
  encode,
  fromBase64,
  fromHex,
  holdWaits,
  nodeConstants,
  notSupported,
  recorded,
  resolveHost,
  running,
  Stream,
  toBase64,
  toHex,
};

const loaded = new Map([
  ["windrow", windrow],
  ["windrow:sandbox", sandbox],
]);

/** The names that the modules of Node.js export, separated by spaces. */
const nodeExports = recorded("modules");

/** Returns the full name of a module that the sandbox knows, such as "node:fs" for "fs". */
export function resolve(name) {
  const bare = name.replace(/^node:/, "");
  if (Object.hasOwn(nodeExports, bare)) return "node:" + bare;
  if (name === "windrow" || name.startsWith("windrow:")) return name;
  if (bare !== name) throw notSupported(name);
  const fix = "upload the code with windrow push, which bundles the imports whose names are constant";
  throw Object.assign(new Error(`cannot import ${name}: ${fix}`), { code: "MODULE_NOT_FOUND" });
}

export const exportsOf = (id) => nodeExports[id.slice("node:".length)].split(" ").filter(Boolean);

/** Returns the exports of a module that the sandbox knows. */
export function require(name) {
  const id = resolve(name);
  if (!loaded.has(id)) loaded.set(id, load(id));
  return loaded.get(id);
}

function load(id) {
  const path = `${FOLDER}${id.replace(":", "/")}.js`;
  const isMissing = id.startsWith("node:") && !exists(path);
  const exports = isMissing ? {} : runCommonJS(compileCommonJS(path)).default;
  if (!id.startsWith("node:") || id === "node:process") return exports;
  const module = id.slice("node:".length);
  for (const [name, value] of Object.entries(nodeConstants[module] ?? {}))
    if (!(name in exports)) exports[name] = value;
  addPlaceholders(exports, id, exportsOf(id), isMissing ? module : undefined);
  return exports;
}

// The function starts on the file's first line, so that line numbers stay the same.
export const compileCommonJS = (path) =>
  evaluate(`(function (module, exports) {${readText(path).replace(/^#!/, "//")}\n})`, path);

export function runCommonJS(compiled) {
  const module = { exports: {} };
  compiled.call(module.exports, module, module.exports);
  return module.exports;
}

/** The missing modules without which the project has said that it can do. */
export const optionalModules = new Set();

let refusedAtImport;

/** Throws if the user's module has used a missing module while it was imported, even if it has caught the error. */
export function checkImport() {
  if (refusedAtImport) throw refusedAtImport;
}

/** Adds those of the names that an object lacks. Otherwise, the interpreter would only say "not a function". */
export function addPlaceholders(object, objectName, names, missingModule) {
  for (const name of names) if (!(name in object)) object[name] = placeholder(`${objectName}.${name}`, missingModule);
}

/**
 * Stands for an export that we lack. Packages import much that they never use, so it throws only when it is called or
 * converted. If its whole module is missing, that also fails the attempt or the upload: code that catches an error of node:fs
 * would otherwise conclude that a file does not exist.
 */
function placeholder(name, missingModule) {
  function fail() {
    const error = notSupported(name);
    const option = missingModule?.split("/")[0].replaceAll("_", "-");
    if (option && !optionalModules.has(option)) {
      error.message += `. If the code can do without it, add "windrow": {"optional-packages": ["${option}"]} to package.json`;
      if (running()) call(REFUSE, JSON.stringify({ type: "unavailable_package", message: error.message }));
      else refusedAtImport ??= error;
    }
    throw error;
  }
  return new Proxy(fail, {
    get(target, key) {
      if (key === Symbol.toPrimitive || key === "toJSON") return fail;
      if (key in target || typeof key === "symbol" || key === "then") return target[key];
      return placeholder(`${name}.${key}`, missingModule);
    },
  });
}
