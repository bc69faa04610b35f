// Bundles each file in src/node and src/windrow into dist/lib, and collects the licenses of the packages in them.
import { build } from "esbuild";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { resolve } from "node:path";
import { patches } from "./patches.js";

/** Returns the code of a module that stands for an import of a package, or undefined. */
function replacement({ path, importer }) {
  if (path === "abort-controller") return "module.exports = globalThis";
  if (!importer.includes("/undici/")) return undefined;
  if (path === "../../global")
    return 'const dispatcher = require("windrow:dispatcher"); exports.getGlobalDispatcher = () => dispatcher';
  if (path === "node:worker_threads") return "module.exports = {}"; // it looks for an optional function there
  // It calls finished only to report timings, and isProxy only to take a shortcut.
  if (path === "node:stream") return 'module.exports = { ...require("node:stream"), finished() {} }';
  if (path === "node:util")
    return 'const util = require("node:util"); module.exports = { ...util, types: { ...util.types, isProxy: () => true } }';
}

const imports = {
  name: "imports",
  setup(bundler) {
    bundler.onResolve({ filter: /./ }, (args) => {
      const contents = replacement(args);
      if (contents) return { path: args.path, namespace: "replaced", pluginData: contents };
      // Our files name the npm package with "buffer/". All others must share the one module that wraps it.
      const path = args.importer.includes("node_modules") ? args.path.replace(/\/$/, "") : args.path;
      if (isBuiltin(path) || path.startsWith("windrow:")) return { path, external: true };
    });
    bundler.onLoad({ filter: /./, namespace: "replaced" }, (args) => ({
      contents: args.pluginData,
      resolveDir: resolve(),
    }));
  },
};

rmSync("dist/lib", { recursive: true, force: true });
const { metafile } = await build({
  entryPoints: ["src/node/**/*.js", "src/windrow/*.js"],
  outdir: "dist/lib",
  bundle: true,
  format: "cjs",
  target: "es2023",
  minifyWhitespace: true,
  keepNames: true,
  lineLimit: 200, // the interpreter is slow with long lines
  legalComments: "none",
  metafile: true,
  define: {
    "process.versions.node": '"20.20.0"', // undici reads it
    __UNDICI_IS_NODE__: "true", // selects the User-Agent
    "globalThis.FinalizationRegistry": "undefined", // undici would cancel a body as soon as its Response is freed
    "performance.markResourceTiming": "Function.prototype",
  },
  plugins: [imports, patches],
});
cpSync("recorded", "dist/lib", { recursive: true });

const folders = new Set(
  Object.keys(metafile.inputs).flatMap((file) => file.match(/.*node_modules\/(?:@[^/]+\/)?[^/]+/) ?? []),
);
const notices = [...folders].sort().map((folder) => {
  const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, "utf8"));
  const file = readdirSync(folder).find((name) => /^licen[cs]e/i.test(name));
  if (!file || !license) throw new Error(`${name} has no license`);
  return `package ${name} ${version} - ${license}\n\n${readFileSync(`${folder}/${file}`, "utf8")}`;
});
writeFileSync("dist/licenses.txt", [...notices, readFileSync("LICENSE.unicode", "utf8")].join("\n\n"));
