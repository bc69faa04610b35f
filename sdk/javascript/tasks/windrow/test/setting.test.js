import assert from "node:assert/strict";
import { test } from "node:test";
import { secret, task, variable } from "../index.js";
import { manifest, Node, run } from "../testing.js";

const read = task("read", { secrets: ["signing"] }, () => [
  secret("signing").length,
  variable("limits"),
  variable("region") ?? "eu",
]);

test("a task reads secrets and variables", async () => {
  const node = new Node({ secrets: { signing: "abc" }, variables: { limits: { rows: 3 } } });
  assert.deepEqual((await node.run(read)).result, [3, { rows: 3 }, "eu"]);
  assert.deepEqual(manifest().tasks[0].capabilities, ["secret:signing"]);
  assert.match((await run(read)).error.message, /no secret signing/);
});
