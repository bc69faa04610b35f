import {
  chain,
  chord,
  context,
  defer,
  external,
  Fatal,
  group,
  http,
  loadCheckpoint,
  progress,
  replace,
  Retry,
  saveCheckpoint,
  schema,
  Skip,
  sleep,
  task,
} from "windrow";
import { manifest, Node, run } from "windrow/testing";
import assert from "node:assert/strict";
import { test } from "node:test";

const add = task("add", (x, y) => x + y);
const price = task(
  "price",
  {
    description: "prices an order",
    retry: { maxBackoff: "10m" },
    softTimeout: "5s",
    cpuTimeout: "2s",
    connections: ["shop"],
    params: schema.object({ item: schema.string(), count: schema.integer({ default: 1, minimum: 1 }) }),
  },
  ({ item, count }) => {
    if (item !== "tea") throw new Fatal(`nothing is called ${item}`, { type: "unknown_item" });
    console.log("priced", item);
    return { total: 4.5 * count };
  },
);

test("task_isStillAFunction", () => assert.equal(add(1, 2), 3));

test("task_getsArgumentsAsTheCallerWroteThem", async () => {
  assert.equal((await run(add, 1, 2)).result, 3);
  const echo = task("echo", (...args) => args);
  assert.deepEqual((await new Node().call(echo, { args: [1], kwargs: { a: 2 } })).result, [1, { a: 2 }]);
  assert.deepEqual((await new Node().call(echo, { input: [1, 2] })).result, [[1, 2]]);
});

test("params_areCheckedAndCompleted", async () => {
  const outcome = await run(price, { item: "tea" });
  assert.deepEqual(outcome.result, { total: 4.5 });
  assert.equal(outcome.log, "priced tea\n");
  for (const [order, message] of [
    [{ item: "tea", count: 0 }, "count: is 0; the minimum is 1"],
    [{ count: 1 }, "item: is required"],
    [{ item: "tea", size: 1 }, "size: is not a known property"],
    [3, "must be of type object"],
  ]) {
    const { error } = await run(price, order);
    assert.deepEqual([error.type, error.message, error.retry], ["invalid_arguments", message, false]);
  }
});

test("errors_haveTypesAndDecideAboutRetries", async () => {
  class NoStock extends Error {
    name = "NoStock";
  }
  const thrown = {
    unknown_item: () => price({ item: "cup" }),
    NoStock: () => {
      throw new NoStock("sold out");
    },
    TypeError: () => null.x,
    Error: () => {
      throw new Error("plain");
    },
    Retry: () => {
      throw new Retry();
    },
    later: () => {
      throw new Retry("not yet", { after: "5m", type: "later" });
    },
    skipped: () => {
      throw new Skip("nothing to do");
    },
    invalid_result: () => 10n,
  };
  const retries = { unknown_item: false, later: true, Retry: true, skipped: false, invalid_result: false };
  const wrong = task("wrong", (type) => thrown[type]());
  for (const type of Object.keys(thrown)) {
    const { error } = await run(wrong, type);
    assert.equal(error.type, type);
    assert.equal(error.retry, retries[type]);
    assert.equal(error.restart, retries[type] || undefined);
    assert.equal(error.after, type === "later" ? "5m" : undefined);
  }
  assert.match((await run(wrong, "TypeError")).log, /TypeError: .*\n +at .*task\.test\.js/);
});

test("longFailures_fitTheLimitOfTheHost", async () => {
  const long = task("long", () => {
    throw new Error("é".repeat(10_000));
  });
  const { error } = await run(long);
  assert.ok(Buffer.byteLength(JSON.stringify(error)) <= 4096);
  assert.match(error.message, /^é+ … é+$/);
});

test("context_reportsAndStores", async () => {
  const rows = task("rows", () => {
    const { done } = loadCheckpoint() ?? { done: 0 };
    progress(done + 1, 10);
    saveCheckpoint({ done: done + 1 });
    assert.ok(context.remaining() > 0 && !context.signal.aborted && context.deadline > new Date());
    return [context.attempt, context.task];
  });
  const outcome = await new Node({ attempt: 2, checkpoint: { done: 5 } }).run(rows);
  assert.deepEqual(outcome.result, [2, "rows"]);
  assert.deepEqual([outcome.progress, outcome.checkpoint], [[{ done: 6, total: 10 }], { done: 6 }]);
  assert.throws(() => progress(1), /only in a task/);
});

test("children_runAtOnce", async () => {
  const total = task("total", async (numbers) => {
    const runs = numbers.map((n) => add.delay(n, 1));
    await sleep("1h");
    return (await Promise.all(runs.map((r) => r.get()))).reduce((a, b) => a + b, 0);
  });
  const outcome = await run(total, [1, 2]);
  assert.deepEqual(
    [outcome.result, outcome.waits, outcome.runs],
    [
      5,
      ["1h"],
      [
        { task: ".add", args: [1, 1] },
        { task: ".add", args: [2, 1] },
      ],
    ],
  );

  const sum = task("sum", (list) => list.reduce((a, b) => a + b, 0));
  const canvases = task("canvases", () =>
    group(
      chain(add.s(1, 2), add.s(3)),
      chord([add.s(1, 1), add.s(2, 2)], sum.s()),
      add.starmap([
        [1, 2],
        [3, 4],
      ]),
      add.chunks(
        [
          [1, 2],
          [3, 4],
          [5, 6],
        ],
        2,
      ),
      sum.map([[1, 2], [3]]),
      chain(add.s(1, 2), add.si(0, 0)),
    )
      .delay()
      .get(),
  );
  assert.deepEqual((await run(canvases)).result, [6, 6, [3, 7], [[3, 7], [11]], [3, 3], 0]);

  const caught = task("caught", () =>
    price
      .delay({ item: "cup" })
      .get()
      .catch((error) => error.type),
  );
  assert.equal((await run(caught)).result, "unknown_item");

  const mail = task("mail", () => external("mail.send").delay("ann").get());
  assert.equal((await new Node({ tasks: { "mail.send": (to) => `to ${to}` } }).run(mail)).result, "to ann");
});

test("defer_callsTheFunctionAgain_andReplaceDoesNot", async () => {
  const poll = task("poll", async () => {
    const [earlier] = context.runs;
    if (context.state === 2) return earlier.get();
    return defer({ state: (context.state ?? 0) + 1, runs: [add.delay(1, 1)], after: "1m" });
  });
  const outcome = await run(poll);
  assert.deepEqual([outcome.result, outcome.waits], [2, ["1m", "1m"]]);
  assert.equal((await run(task("replaced", () => replace(add.s(2, 3))))).result, 5);
});

test("http_sendsRequestsToTheTest", async () => {
  const buy = task("buy", async () => {
    const response = await http("shop")("/orders?a=1", { method: "POST", body: JSON.stringify({ item: "tea" }) });
    return [response.status, await response.json()];
  });
  const shop = async (request) => ({ path: new URL(request.url).pathname, ...(await request.json()) });
  assert.deepEqual((await new Node({ http: { shop } }).run(buy)).result, [200, { path: "/orders", item: "tea" }]);
  assert.match((await run(buy)).error.message, /pass a function/);
});

test("manifest_describesTasks", () => {
  const [, entry] = manifest().tasks;
  assert.deepEqual(entry, {
    name: "price",
    description: "prices an order",
    params: {
      type: "object",
      properties: { item: { type: "string" }, count: { type: "integer", default: 1, minimum: 1 } },
      required: ["item"],
      additionalProperties: false,
    },
    defaults: { retry: { max: 3, max_backoff: "10m" }, soft_timeout: "5s", cpu_timeout: "2s" },
    capabilities: ["connection:shop"],
  });
});

test("task_refusesWrongDefinitions", () => {
  assert.throws(() => task("a b", () => 1), /not a name/);
  assert.throws(() => task("add", () => 1), /two tasks are called add/);
  assert.throws(() => task("nothing", {}), /must be its function/);
});
