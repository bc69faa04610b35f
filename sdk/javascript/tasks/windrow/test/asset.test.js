import assert from "node:assert/strict";
import { test } from "node:test";
import { assetEvents, emit, task } from "windrow";
import { Node } from "windrow/testing";

const load = task("load", () => {
  emit("sales", { rows: assetEvents("sales").length });
  return assetEvents("sales").map((event) => event.extra);
});

test("a task reports and reads changes of assets", async () => {
  const outcome = await new Node({ events: { sales: ["first"] } }).run(load);
  assert.deepEqual(outcome.result, ["first", { rows: 1 }]);
  assert.deepEqual(outcome.events, { sales: [{ rows: 1 }] });
});
