// Loads the libraries of runtime/language/javascript/platform on first use: web APIs, and the modules of Node.js.
import { call, decode, encode, evaluate, exists, read } from "_windrow";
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

/** The libraries import this as "windrow:sandbox". */
const sandbox = { compute, decode, encode, holdWaits, notSupported, recorded, resolveHost, running, Stream };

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
  for (const name of id.startsWith("node:") && id !== "node:process" ? exportsOf(id) : []) {
    if (!(name in exports))
      exports[name] = placeholder(`${id}.${name}`, isMissing ? id.slice("node:".length) : undefined);
  }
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

/**
 * Stands for an export that we lack. Packages import much that they never use, so it throws only when it is called or
 * converted. If its whole module is missing, that also fails the attempt: code that catches an error of node:fs
 * would otherwise conclude that a file does not exist.
 */
function placeholder(name, missingModule) {
  function fail() {
    const error = notSupported(name);
    if (missingModule && running() && !optionalModules.has(missingModule.split("/")[0].replaceAll("_", "-"))) {
      call(REFUSE, JSON.stringify({ type: "unavailable_package", message: error.message }));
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
