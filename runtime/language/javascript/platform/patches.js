// Corrections inside packages, where a wrapper cannot reach or would be slow. The build fails if one no longer applies.
import { readFileSync } from "node:fs";
import { resolve } from "node:path";

const ours = (file) => JSON.stringify(resolve("src", file));

/** Pairs of arguments for replaceAll, by file. */
const PATCHES = {
  "assert/build/internal/util/comparisons.js": [
    ["function innerDeepEqual(", `var { haveEqualState } = require(${ours("equality.js")}); $&`],
    [
      "if (val1Tag !== val2Tag)",
      "if (val1Tag !== val2Tag || !haveEqualState(val1, val2, (a, b) => innerDeepEqual(a, b, strict, memos)))",
    ],
    ["return val1 == val2;", "return val1 == val2 || Object.is(val1, val2);"],
  ],
  // The methods that read and write numbers would turn any argument into a valid one.
  "buffer/index.js": [
    ["function checkOffset ", `const { toOffset, toWidth } = require(${ours("offsets.js")}); $&`],
    ["offset = offset >>> 0", "if (offset !== offset >>> 0) offset = toOffset(offset)"],
    ["byteLength = byteLength >>> 0", "byteLength = toWidth(byteLength)"],
  ],
  "events/events.js": [["EventEmitter.init.call(this)", "EventEmitter.init.apply(this, arguments)"]],
  "formdata-node/lib/form-data.js": [["String(options.type)", "$&.toLowerCase()"]],
  // It cannot see the state of a promise.
  "node-inspect-extracted/dist/inspect.js": [["<pending>", "<unknown>"]],
  // The interpreter cannot detach a buffer.
  "web-streams-polyfill/dist/ponyfill.mjs": [[/structuredClone\((\w+),\{transfer:\[\1\]\}\)/g, "$1.slice(0)"]],
};

export const patches = {
  name: "patches",
  setup(bundler) {
    const patched = new Map();
    for (const [file, edits] of Object.entries(PATCHES)) {
      let contents = readFileSync(`node_modules/${file}`, "utf8");
      for (const [from, to] of edits) {
        const before = contents;
        contents = contents.replaceAll(from, to);
        if (contents === before) throw new Error(`${file} does not contain ${from}`);
      }
      patched.set(file, { contents });
    }
    bundler.onLoad({ filter: /node_modules/ }, ({ path }) => patched.get(path.split("/node_modules/").at(-1)));
  },
};
