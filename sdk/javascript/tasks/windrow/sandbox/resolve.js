// Finds the file that the name of a module means, as Node.js does.
import { exists } from "_windrow";
import { folderOf, isFile, join, manifestIn, packageOf } from "./paths.js";

const sdk = { windrow: "/sdk/windrow/index.js", "node:buffer": "/sdk/windrow/sandbox/buffer.js" };

/** The path of a module without content: a package.json can replace modules for servers by it. */
export const EMPTY = "/sdk/windrow/sandbox/empty.js";

/** Conditions in the exports of a package.json, for import and require. */
const conditions = {
  import: new Set(["windrow", "import", "module", "browser", "worker", "default"]),
  require: new Set(["windrow", "require", "browser", "worker", "default"]),
};

const serverModules = new Set(
  `assert async_hooks buffer child_process cluster console constants crypto dgram diagnostics_channel dns events fs http http2 https inspector module net os
  path perf_hooks process punycode querystring readline repl stream string_decoder timers tls tty url util v8 vm wasi worker_threads zlib`.split(/\s+/),
);

const advice = [
  [/^(http|http2|https|net|tls|dns|dgram)$/, 'use http("CONNECTION") for HTTP requests'],
  [/^(child_process|cluster|worker_threads)$/, "start other tasks with delay"],
  [/^fs$/, 'import data as JSON or from a module, and use files of "windrow" for the files of a call'],
];

function missing(name, importer, reason) {
  const error = new Error(`cannot find ${name}, which ${importer.replace("/app/", "")} imports: ${reason}`);
  return Object.assign(error, { code: "MODULE_NOT_FOUND" });
}

/** Returns the path of a module. kind is "import" or "require". */
export function resolve(name, importer, kind = "import") {
  if (Object.hasOwn(sdk, name)) return sdk[name];
  if (name === "windrow/testing") throw missing(name, importer, "it is only for tests, which run in Node.js");
  if (name === "_windrow" && importer.startsWith("/sdk/")) return name;
  if (name.startsWith("file://")) name = decodeURIComponent(name.slice(7));
  if (/^(\.{0,2}\/|\.{1,2}$)/.test(name)) {
    const path = fileFor(name.startsWith("/") ? name : join(folderOf(importer), name));
    if (path) return replaced(path, kind);
    throw missing(name, importer, "there is no such file");
  }
  if (name.startsWith("#")) return internal(name, importer, kind);
  return inPackages(name, importer, kind);
}

/** Returns the file that a path means: the file itself, with an extension, or in a folder. */
function fileFor(path) {
  const found = ["", ".js", ".mjs", ".cjs", ".json"].map((extension) => path + extension).find(isFile);
  return found ?? (exists(path) === "folder" ? mainOf(path) : undefined);
}

function mainOf(folder) {
  const { browser, main } = manifestIn(folder) ?? {};
  for (const name of [typeof browser === "string" ? browser : undefined, main, "index"]) {
    const path = name && fileFor(join(folder, name));
    if (path) return path;
  }
}

/** Applies the field browser of a package.json, which replaces files and modules of servers. */
function replaced(path, kind) {
  const folder = packageOf(path), map = manifestIn(folder)?.browser;
  if (!map || typeof map !== "object") return path;
  const relative = "." + path.slice(folder.length), entry = map[relative] ?? map[relative.replace(/\.js$/, "")];
  if (entry === false) return EMPTY;
  return entry ? resolve(entry, join(folder, "package.json"), kind) : path;
}

function inPackages(name, importer, kind) {
  const own = packageOf(importer), manifest = manifestIn(own), map = manifest?.browser;
  if (map && typeof map === "object" && Object.hasOwn(map, name)) {
    return map[name] === false ? EMPTY : resolve(map[name], join(own, "package.json"), kind);
  }
  const server = name.replace(/^node:/, ""); // npm has packages for browsers with the names of some modules of Node.js
  const [, packageName, rest] = /^((?:@[^/]+\/)?[^/]+)(.*)$/.exec(server);
  if (manifest?.name === packageName && manifest.exports) return exported(own, rest, name, importer, kind);
  for (let folder = folderOf(importer); ; folder = folderOf(folder)) {
    const at = join(folder, "node_modules", packageName);
    if (exists(at) === "folder") return inPackage(at, rest, name, importer, kind);
    if (folder === "/") break;
  }
  if (server === "buffer") return sdk["node:buffer"];
  if (name.startsWith("node:") || serverModules.has(server.split("/")[0])) {
    const hint = advice.find(([names]) => names.test(server.split("/")[0]))?.[1] ?? `try "npm install ${packageName}", which has a version for browsers of some modules`;
    throw missing(name, importer, `it is a part of Node.js, which tasks do not have. Instead, ${hint}`);
  }
  throw missing(name, importer, `install it with "npm install ${packageName}" beside your module, and push again`);
}

function inPackage(folder, rest, name, importer, kind) {
  if (manifestIn(folder)?.exports) return exported(folder, rest, name, importer, kind);
  const path = rest ? fileFor(join(folder, rest)) : mainOf(folder);
  if (path) return replaced(path, kind);
  throw missing(name, importer, `the package has no ${rest ? "file " + rest.slice(1) : "main file"}`);
}

function exported(folder, rest, name, importer, kind) {
  let { exports } = manifestIn(folder);
  if (typeof exports === "string" || Array.isArray(exports) || !Object.keys(exports)[0]?.startsWith(".")) exports = { ".": exports };
  const path = target(exports, "." + rest, folder, kind);
  if (path && isFile(path)) return replaced(path, kind);
  throw missing(name, importer, `the package does not export ${rest ? "." + rest : "a module"} for ${kind}`);
}

function internal(name, importer, kind) {
  const folder = packageOf(importer), value = target(manifestIn(folder)?.imports ?? {}, name, folder, kind);
  if (value) return value;
  throw missing(name, importer, 'its package.json has no such entry in "imports"');
}

/** Returns the path for a key of exports or imports. A key can contain one *. */
function target(map, key, folder, kind) {
  if (Object.hasOwn(map, key) && !key.includes("*")) return chosen(map[key], "", folder, kind);
  const patterns = Object.keys(map).filter((pattern) => {
    const [start, end] = pattern.split("*");
    return end !== undefined && key.startsWith(start) && key.endsWith(end) && key.length >= pattern.length;
  });
  const best = patterns.sort((a, b) => b.indexOf("*") - a.indexOf("*") || b.length - a.length)[0];
  if (best === undefined) return undefined;
  const [start, end] = best.split("*");
  return chosen(map[best], key.slice(start.length, key.length - end.length), folder, kind);
}

/** Returns the path in the first value whose conditions apply. */
function chosen(value, match, folder, kind) {
  if (typeof value === "string") {
    const name = value.replaceAll("*", match);
    return name.startsWith(".") ? join(folder, name) : resolve(name, join(folder, "package.json"), kind);
  }
  const choices = Array.isArray(value) ? value : Object.keys(value ?? {}).filter((key) => conditions[kind].has(key)).map((key) => value[key]);
  for (const choice of choices) {
    const path = chosen(choice, match, folder, kind);
    if (path) return path;
  }
}
