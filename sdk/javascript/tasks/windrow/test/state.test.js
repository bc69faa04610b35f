import { Fatal, sleep, state, task } from "windrow";
import { Node } from "windrow/testing";
import assert from "node:assert/strict";
import { test } from "node:test";

const sync = task("sync", (fail) => {
  const cursor = state.get("cursor", 0);
  state.set("cursor", cursor + 10);
  state.add("rows", 10);
  state.add("rows");
  state.shared.set("last", ["sync", null]);
  state.delete("old");
  assert.deepEqual(
    [state.get("cursor"), state.has("rows"), state.has("old"), state.get("old")],
    [cursor + 10, true, false, null],
  );
  if (fail) throw new Fatal("broken");
  return cursor;
});

test("state_changesWithTheResult", async () => {
  const node = new Node({ state: { old: 1 } });
  assert.deepEqual((await node.run(sync, true)).state, { old: 1 });
  assert.equal((await node.run(sync)).result, 0);
  const outcome = await node.run(sync);
  assert.deepEqual(
    [outcome.result, outcome.state, outcome.sharedState],
    [10, { cursor: 20, rows: 22 }, { last: ["sync", null] }],
  );
});

test("commit_staysAfterAFailure", async () => {
  const early = task("early", () => {
    state.add("started");
    state.commit();
    state.set("ended", true);
    throw new Fatal("broken");
  });
  assert.deepEqual((await new Node().run(early)).state, { started: 1 });
});

test("wait_changesNothingTwice", async () => {
  const waits = task("waits", async () => {
    state.add("counted");
    await sleep("1h");
  });
  assert.deepEqual((await new Node().run(waits)).state, { counted: 1 });
});
