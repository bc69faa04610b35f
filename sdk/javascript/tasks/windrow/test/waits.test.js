import { sleep, task, waitFor } from "windrow";
import { Node } from "windrow/testing";
import assert from "node:assert/strict";
import { test } from "node:test";

const double = task("double", (n) => 2 * n);
const lose = (wait) => Promise.race([wait, "first"]);
const inner = async () => await waitFor("a");
const later = (wait = () => waitFor("a")) =>
  sleep("3h")
    .then(wait)
    .catch((e) => e.message.match(/lost a race/)[0]);

const cases = {
  branches: [() => Promise.all([1, 2].map(async (n) => double.delay(await double.delay(n).get()).get())), [4, 8]],
  times: [
    () =>
      Promise.race([
        sleep("3h").then(() => 3),
        sleep("1h")
          .then(() => sleep("1h"))
          .then(() => 2),
      ]),
    2,
  ],
  signalsInOrder: [() => Promise.all([waitFor("a"), waitFor("a")]), [1, true]],
  timeouts: [
    async () => [
      await waitFor("b", { timeout: "1h", default: 0 }),
      await waitFor("b", { timeout: "1h" }).catch((e) => e.name),
    ],
    [0, "TimeoutError"],
  ],
  loserTakesNoSignal: [
    () =>
      lose(waitFor("a"))
        .then(() => lose(waitFor("a").then(String)))
        .then(() => sleep("1h"))
        .then(() => waitFor("a")),
    1,
  ],
  loserCanBeUsedAgain: [
    (wait = waitFor("a").then(String)) =>
      lose(wait)
        .then(() => sleep("1h"))
        .then(() => wait),
    "1",
  ],
  loserWithAnotherUse: [(wait = waitFor("a")) => Promise.all([wait, lose(wait)]), [1, "first"]],
  lostFunctionGivesWay: [() => lose(inner()).then(inner), 1],
  lostFunctionHasTakenIt: [() => lose(inner()).then(() => later()), "lost a race"],
  lostFunctionWaitsLater: [
    () =>
      lose(
        sleep("1h")
          .then(inner)
          .then(() => sleep("9h")),
      ).then(() => later()),
    "lost a race",
  ],
  lostFunctionAndOlderWait: [
    (old = sleep("1h")) =>
      lose(inner())
        .then(() => old)
        .then(() => later()),
    "lost a race",
  ],
  lostFunctionIsUsedAgain: [
    (first = inner()) => lose(first).then(() => later(async () => [await first, await inner()])),
    [1, true],
  ],
  listenerBesideALoser: [() => Promise.all([inner().then(inner), lose(new Promise(() => {}))]), [true, "first"]],
  failedAllTakesNoSignal: [() => Promise.all([waitFor("a"), Promise.reject()]).catch(() => later()), 1],
  olderWaitComesFirst: [
    async () => {
      const run = double.delay(1);
      await sleep("1h");
      return Promise.all([waitFor("a"), Boolean(run.state), waitFor("a")]); // state waits in between
    },
    [1, true, true],
  ],
  unknownOption: [
    () =>
      Promise.resolve()
        .then(() => waitFor("a", { timout: "1h" }))
        .catch((e) => e.name),
    "TypeError",
  ],
  stateIsCurrent: [(run = double.delay(1)) => sleep("1h").then(() => run.state), "success"],
  refused: [() => waitFor("b").catch((e) => e.type), "invalid_wait"],
};
for (const [name, [handler, want]] of Object.entries(cases)) {
  test(`waits_${name}`, async () =>
    assert.deepEqual((await new Node({ signals: { a: [1, null] } }).run(task(name, handler))).result, want));
}

test("cancelled_letsTheFunctionCleanUp", async () => {
  const { error, log } = await new Node({ revoked: true }).run(
    task("revoked", async () => {
      waitFor("later");
      await Promise.race([sleep("1h")]).finally(async () => console.log(await double.delay(2).get()));
    }),
  );
  assert.deepEqual([error.type, log[0]], ["cancelled", "4"]);
});

test("cancelled_isNotLostInAnUnusedWait", async () => {
  const { error } = await new Node({ revoked: true }).run(
    task("unused", async () => {
      waitFor("later");
      for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate);
      await sleep("1h");
    }),
  );
  assert.equal(error?.type, "cancelled");
});
