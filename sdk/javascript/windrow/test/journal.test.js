// Plays a node that ends attempts and continues them, as in a cluster.
import { sleep, task } from "windrow";
import assert from "node:assert/strict";
import { test } from "node:test";
import { Attempt } from "../src/attempt.js";

/**
 * Runs a task until it ends. Each child has the result that results returns for its arguments. change can replace what
 * the task finds after a wait.
 */
async function play(name, results, change = (resume) => resume) {
  const started = new Map(), attempts = [];
  for (let resume; attempts.length < 20; ) {
    let outcome;
    const host = {
      call(operation, text) {
        const answers = { 1: () => (outcome = { result: JSON.parse(text) }), 2: () => (outcome = { error: JSON.parse(text) }), 7: () => (outcome = { deferred: JSON.parse(text) }) };
        answers[operation]?.();
        if (operation !== 6) return new Uint8Array();
        started.set(`run-${started.size + 1}`, JSON.parse(text));
        return new TextEncoder().encode(`run-${started.size}`);
      },
      read: () => new Uint8Array(),
    };
    const attempt = new Attempt(host, { task: name, resume });
    const end = attempt.run();
    await new Promise((resolve) => setImmediate(resolve));
    attempt.idle();
    await end;
    attempts.push(outcome);
    if (!outcome.deferred) return { ...outcome, attempts, started: [...started.values()] };
    const { state, wait = [] } = outcome.deferred;
    resume = change({ state, runs: wait.map((id) => ({ id, state: "success", result: results(...started.get(id).args) })) });
  }
}

const double = task("double", (n) => 2 * n);

test("journal_startsNothingTwice", async () => {
  task("steps", async () => {
    const runs = [1, 2].map((n) => double.delay(n));
    double.delay(99); // nobody waits for it
    let sum = 0;
    for (const run of runs) sum += await run.get();
    return sum + (await double.delay(sum).get());
  });
  const { result, started, attempts } = await play("steps", (n) => 2 * n);
  assert.equal(result, 18);
  assert.deepEqual(started.map((canvas) => canvas.args[0]), [1, 2, 99, 6]);
  assert.equal(attempts.length, 3);
});

test("journal_keepsConcurrentBranchesApart", async () => {
  const branch = async (n) => double.delay(await double.delay(n).get()).get();
  task("branches", () => Promise.all([branch(1), branch(2), branch(3)]));
  const { result, started } = await play("branches", (n) => 2 * n);
  assert.deepEqual([result, started.length], [[4, 8, 12], 6]);
});

test("journal_refusesAFunctionThatTakesAnotherWay", async () => {
  let calls = 0;
  task("random", async () => double.delay(calls++).get());
  const { error } = await play("random", (n) => n);
  assert.deepEqual([error.type, error.retry], ["changed_order", false]);
});

test("journal_findsRunsInAnotherOrder", async () => {
  const numbers = [1, 2, 3];
  task("shuffled", async () => {
    const runs = numbers.reverse().map((n) => [n, double.delay(n)]);
    return Object.fromEntries(await Promise.all(runs.map(async ([n, run]) => [n, await run.get()])));
  });
  const { result, started } = await play("shuffled", (n) => 2 * n);
  assert.deepEqual([result, started.length], [{ 1: 2, 2: 4, 3: 6 }, 3]);
});

test("journal_refusesOtherArgumentsInTheLastAttempt", async () => {
  let calls = 10;
  task("twice", () => {
    double.delay(calls++); // nobody waits for it
    return double.delay(1).get();
  });
  const { error } = await play("twice", (n) => n);
  assert.equal(error.type, "changed_order");
});

test("journal_asksForResultsAgainAfterSleep", async () => {
  task("pause", async () => {
    const first = await double.delay(1).get();
    await sleep("1ms");
    return first + (await double.delay(first).get());
  });
  let waits = 0;
  const { result, started } = await play("pause", (n) => 2 * n, (resume) => {
    for (const end = Date.now() + 2; Date.now() < end; ) waits++; // the time passes
    return resume;
  });
  assert.deepEqual([result, started.length, waits > 0], [6, 2, true]);
});

test("sleep_endsTheAttempt", async () => {
  task("sleeper", async () => {
    await sleep("1h");
    return "awake";
  });
  const over = ({ state }) => ({ state: { journal: state.journal.map(([kind, , detail]) => [kind, Date.now() - 1, detail]) }, runs: [] });
  const { result, attempts } = await play("sleeper", () => null, over);
  assert.equal(result, "awake");
  assert.match(attempts[0].deferred.after, /^3(600000|5\d{5})ms$/);
});
