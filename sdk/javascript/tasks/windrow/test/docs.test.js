// Runs the examples in docs/guides/javascript.md.
import { execFileSync } from "node:child_process";
import { mkdtempSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { tmpdir } from "node:os";
import { test } from "node:test";

const page = readFileSync(new URL("../../../../../docs/guides/javascript.md", import.meta.url), "utf8");
const examples = [
  ...page.matchAll(/(?:^`([\w.]+\.js)`[^\n]*:\n\n)?^(?:`([\w.]+\.js)` tests[^\n]*:\n\n)?^```js\n(.*?)^```/gms),
];

test("docs_examplesRun", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "windrow-"));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(new URL("..", import.meta.url).pathname, join(folder, "node_modules", "windrow"));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  if (examples.length < 8) throw new Error(`there are only ${examples.length} examples`);
  const files = examples.map(([, name, tested, text], i) => {
    const file = name ?? tested ?? `example${i}.js`;
    const check = 'import { manifest } from "windrow/testing";\nmanifest();\n';
    writeFileSync(join(folder, file), text.includes("windrow/testing") ? text : check + text);
    return file;
  });
  const { NODE_TEST_CONTEXT: _, ...env } = process.env; // so that a failed test inside fails this one
  for (const file of files) execFileSync(process.execPath, [file], { cwd: folder, env, stdio: "pipe" });
});
