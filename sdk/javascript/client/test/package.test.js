// Tests the package as npm publishes it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

test("package_worksAfterItsInstallation", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "windrow-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const run = (name, ...args) => execFileSync(name, args, { cwd: folder, encoding: "utf8" });
  const [{ filename, files, size }] = JSON.parse(
    run("npm", "pack", "--json", "--ignore-scripts", fileURLToPath(new URL("..", import.meta.url))),
  );
  const names = files.map(({ path }) => path);
  for (const name of ["LICENSE", "README.md", "dist/index.js", "dist/index.d.ts", "src/index.ts"])
    assert(names.includes(name), name);
  assert(names.every((name) => !/^(test|node_modules)\//.test(name)));
  assert(size < 100_000, `${size} bytes`);
  const installed = join(folder, "node_modules/@windrow/client");
  mkdirSync(installed, { recursive: true });
  run("tar", "-xzf", filename, "--strip-components=1", "-C", installed);
  const script = 'import { Client } from "@windrow/client"; console.log(new Client({ servers: "a.example" }).servers)';
  assert.match(run("node", "--input-type=module", "-e", script), /http:\/\/a.example/);
});
