import assert from "node:assert/strict";
import { test } from "node:test";
import { files, task } from "../index.js";
import { Node } from "../testing.js";

const shout = task("shout", (from, to) => {
  files.write(to, files.readText(from).toUpperCase());
  return files.list();
});

test("a task reads and writes files", async () => {
  const outcome = await new Node({ files: { "in.txt": "é" } }).run(shout, "/tmp/in.txt", "a/out.txt");
  assert.deepEqual(outcome.result, ["a/out.txt", "in.txt"]);
  assert.equal(new TextDecoder().decode(outcome.files["a/out.txt"]), "É");
});

test("missing files and other folders are errors", async () => {
  const node = new Node({ files: { a: "" } });
  assert.match((await node.run(shout, "b", "c")).error.message, /there is no file "b"/);
  assert.match((await node.run(shout, "a", "/etc/c")).error.message, /not a valid file name/);
});
