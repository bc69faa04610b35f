// Each task checks a way to import modules.
const { task } = require("windrow"); // CommonJS, because package.json says nothing and nothing is imported
const { equal, throws } = require("./assert.js"); // an ES module
const data = require("./data.json");

task("commonjs", () => {
  const both = require("both");
  equal([data.list, both.kind, require("both/sub/x").name], [[1, 2], "require", "x"]);
  equal(require("old").value, "browser");
  throws(() => require(String(data.list)), "cannot import 1,2");
  throws(() => require("node:zlib").brotliCompressSync(""), "node:zlib.brotliCompressSync is not supported");
});

task("esmodules", async () => {
  const { check } = await import("./imports.mjs");
  equal(check(), ["import", "value of old", 2, "own"]);
});
