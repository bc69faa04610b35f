import { chain, schedule, schema, task, workflow } from "windrow";
import assert from "node:assert/strict";
import { manifest, run } from "windrow/testing";
import { test } from "node:test";
import { workflows } from "../src/workflow.js";

const read = task("read", (limit) => [limit]);
const price = task("price", { params: schema.object({ n: schema.integer({ minimum: 1 }) }) }, ({ n }) => n);
const sum = task("sum", (list) => list.length);

/** Returns the definition of a workflow. */
const define = (name, ...rest) => {
  workflow(name, ...rest);
  return manifest().workflows.find((definition) => definition.name === name);
};

test("workflow_connectsStepsByTheirResults", () => {
  const shop = define(
    "shop",
    { schedule: "0 3 * * *", timezone: "Europe/Berlin", onFailure: sum, maxActiveRuns: 1 },
    (params) => {
      const prices = price.map(read(params.limit), { maxParallel: 20 });
      const total = sum(prices).named("the-total");
      const release = workflow.approve(`Bill $${total}?`, { timeout: "24h" });
      sum([total, "costs ${5}", `${total}`])
        .after(release)
        .when(release.approved)
        .set({ queue: "mail", triggerRule: "all_done" });
    },
  );
  assert.deepEqual(shop, {
    name: "shop",
    max_active_runs: 1,
    schedule: { cron: "0 3 * * *", timezone: "Europe/Berlin" },
    on_failure: [{ task: ".sum" }],
    tasks: {
      read: { task: ".read", args: ["${params.limit}"] },
      price: { map: { max_parallel: 20, over: "${tasks.read.result}", do: { task: ".price" } } },
      "the-total": { task: ".sum", args: ["${tasks.price.result}"] },
      approve: { approve: { subject: "Bill ${'$'}${tasks[\"the-total\"].result}?", timeout: "24h" } },
      sum: {
        task: ".sum",
        args: [['${tasks["the-total"].result}', "costs $${5}", "${tasks[\"the-total\"].result}${''}"]],
        after: ["approve"],
        when: "tasks.approve.result.approved",
        queue: "mail",
        trigger_rule: "all_done",
      },
    },
  });
});

test("workflow_hasAllKindsOfSteps", () => {
  const other = workflow("other", () => read());
  const kinds = define("kinds", (params) => {
    const count = read(1);
    let mail;
    workflow.when(params.mail, () => (mail = workflow.group("mail", { queue: "mail" }, () => sum([3]).named("sum_3")))); // in both
    const sides = [sum([1]), sum([2]), read(2)];
    workflow.branch(`${count[0]} > 5`, sides[0], sides.slice(1));
    const chosen = read(4);
    workflow.choose(read.s(3), chosen);
    workflow.parallel(
      workflow.wait().named("join").after(sides),
      chosen,
      workflow.shortCircuit(`${count} != []`, { direct: true }),
      workflow.latestOnly(),
      workflow.wait("10m"),
      workflow.wait({ until: params.from }),
      workflow.sensor({ poll: read.s(5), every: "30s", timeout: "2h" }),
      workflow.sensor({ run: "sales", before: "24h", softFail: true }),
      workflow.signal("uploaded", { default: { file: "a.csv" } }),
      workflow.loop(read.s(workflow.result), { until: `${workflow.result} > 3`, max: 9, every: "1s" }),
      workflow.map(
        read.s(workflow.item.id, workflow.index),
        { size: [1, 2], color: params.colors },
        { mode: "product" },
      ),
      other({ region: "eu" }),
      other.map(params.regions),
      mail,
      read(6)
        .after(workflow.group("load", () => workflow.group("eu", () => read(7))))
        .when(`${workflow.state(count)} == "success"`),
    );
  });
  assert.deepEqual(kinds.groups, { mail: { queue: "mail" }, load: {}, "load.eu": {} });
  const { tasks } = kinds;
  assert.deepEqual(tasks.branch, { branch: { choose: 'tasks.read.result[0] > 5 ? ["sum"] : ["sum_2","read_2"]' } });
  assert.deepEqual(tasks.sum_2, { task: ".sum", args: [[2]], after: ["branch"] });
  assert.deepEqual(tasks.read_4, { branch: { task: ".read", args: [3] } });
  assert.deepEqual(tasks.short_circuit, { short_circuit: { if: "tasks.read.result != []", direct: true } });
  assert.deepEqual(tasks.latest_only, { short_circuit: { latest: true } });
  assert.deepEqual([tasks.wait, tasks.wait_2], [{ wait: { for: "10m" } }, { wait: { until: "${params.from}" } }]);
  assert.deepEqual(tasks.read_5, { sensor: { poll: { task: ".read", args: [5] }, every: "30s", timeout: "2h" } });
  assert.deepEqual(tasks.sales, { sensor: { run: { workflow: "sales", before: "24h" }, soft_fail: true } });
  assert.deepEqual(tasks.uploaded, { signal: { name: "uploaded", default: { file: "a.csv" } } });
  assert.deepEqual(tasks.read_6, {
    loop: { do: { task: ".read", args: ["${result}"] }, until: "result > 3", max: 9, every: "1s" },
  });
  assert.deepEqual(tasks.read_7, {
    map: {
      mode: "product",
      over: { size: [1, 2], color: "${params.colors}" },
      do: { task: ".read", args: ["${item.id}", "${index}"] },
    },
  });
  assert.deepEqual(tasks.other, { workflow: { name: "other", params: { region: "eu" } } });
  assert.deepEqual(tasks.other_2, {
    map: { over: "${params.regions}", do: { workflow: { name: "other", params: "${item}" } } },
  });
  assert.deepEqual(tasks.sum_3, { task: ".sum", args: [[3]], group: "mail", when: "(params.mail)" });
  assert.deepEqual(tasks.read_8, { task: ".read", args: [6], after: ["load"], when: 'tasks.read.state == "success"' });
  assert.equal(tasks.read_9.group, "load.eu");
});

test("workflow_refusesMistakes", () => {
  const mistakes = {
    "task price: n: is 0; the minimum is 1": () => price({ n: 0 }),
    "it has no steps": () => {},
    "must not be async": async () => void read(),
    "run a task for each item": () => {
      for (const row of read()) sum(row);
    },
    "cannot compute with this value": () => sum(read() + 1),
    "workflow.test.js:LINE: a workflow cannot test or change": (params) => (params.dry ? read() : sum([])),
    "cannot test or change this value": (params) => sum(`${params.name}`.length),
    "cannot change a string": (params) => sum(`${params.name}`.toLowerCase()),
    spread: () => sum({ ...read() }),
    "cannot convert this value": () => sum(JSON.stringify(read())),
    "cannot assign": () => void (read().retry = 3),
    "or write a durable function": () => sum(read().filter(Boolean)),
    "cannot use try": () => {
      try {
        read();
      } finally {
        sum([]);
      }
    },
    "or a generator": function* () {
      yield read();
    },
    "must be a constant": () => workflow.signal("paid", { default: read() }),
    "returns something else": () => {
      const rows = read();
      sum(rows);
      return rows;
    },
    "two steps are called a": () => [read().named("a"), sum().named("a")],
    "two groups are called a": () => void [1, 2].map(() => workflow.group("a", () => read())),
    "waits for nothing": () => read().set({ trigger_rule: "always" }),
    "is not a duration": () => read().set({ timeout: 5 }),
  };
  for (const [message, build] of Object.entries(mistakes)) {
    const name = "wrong" + Object.keys(mistakes).indexOf(message);
    assert.throws(
      () => define(name, build),
      (error) =>
        error.message.startsWith(`workflow ${name}: `) &&
        error.message.replace(/\d+/g, "LINE").includes(message.replace(/\d+/g, "LINE")),
    );
    workflows.delete(name);
  }
  assert.throws(() => workflow.wait("1m"), /only in the function of a workflow/);
});

test("schedule_runsACall", () => {
  schedule("nightly", { cron: "0 3 * * *", misfireGrace: "1h" }, sum.s([1]).set({ queue: "slow" }));
  assert.deepEqual(manifest().schedules, [
    { name: "nightly", cron: "0 3 * * *", misfire_grace: "1h", task: ".sum", args: [[1]], queue: "slow" },
  ]);
});

test("workflow_refusesStepsThatRelyOnTheOrderOfLines", () => {
  const helper = () => void sum([]);
  const unordered = [
    () => {
      read();
      sum([]);
    },
    () => {
      read();
      helper();
    },
    () => {
      for (const n of [1, 2]) read(n);
    },
    () => {
      const rows = read();
      sum(rows);
      sum(rows);
    },
    () => {
      workflow.approve("?");
      read();
    },
    () => {
      const answer = workflow.approve("?");
      sum([read(), answer]);
    },
    () => {
      workflow.wait("1h");
      read();
    },
    () => {
      read.map([1]);
      workflow.external("other")();
    },
    () => {
      workflow.parallel(read(), read());
      sum([]);
    },
    () => {
      workflow.group("first", helper);
      workflow.group("second", helper);
    },
    () => {
      const first = read(),
        rows = read();
      workflow.parallel(sum([]).after(first), sum(rows).after(first));
    },
  ];
  for (const [i, build] of unordered.entries()) {
    assert.throws(
      () => define(`unordered${i}`, build),
      /workflow\.test\.js:\d+: .* order of lines .*\.(after|when)\(.*workflow\.parallel/,
      String(build),
    );
    workflows.delete(`unordered${i}`);
  }
  assert.throws(
    () => define("always", () => sum([]).after(read()).set({ triggerRule: "always" })),
    /waits for nothing.*all_done/,
  );
  workflows.delete("always");
  const ordered = [
    () => {
      const first = read();
      sum(read().after(first));
    },
    () => {
      sum([read(), read()]);
    },
    () => {
      sum([]).after(read(), read());
    },
    () => {
      workflow.parallel([1, 2].map((n) => sum([]).after(read(n))));
    },
    () => {
      const large = read(),
        small = read();
      workflow.branch(true, large, small);
      sum([]).after(large);
      sum([]).after(small);
    },
    () => {
      const first = workflow.group("first", helper);
      workflow.group("second", helper).after(first);
    },
    () => {
      const setup = read().set({ setup: true });
      sum([]).after(setup);
      read().set({ teardownOf: setup });
    },
    () => ({ read: read(), sum: sum([]) }),
  ];
  for (const [i, build] of ordered.entries()) define(`ordered${i}`, build);
});

test("workflow_letsNoSkippedStepSkipLaterOnesUnnoticed", () => {
  const optional = (params) => {
    let step;
    workflow.when(params.full, () => (step = read()));
    return step;
  };
  for (const build of [
    (params) => {
      read().when(params.full);
      sum([]);
    },
    (params) => sum([]).after(optional(params)),
  ]) {
    assert.throws(() => define("skips", build), /triggerRule: "none_failed"/);
    workflows.delete("skips");
  }
  define("inBothCases", (params) => sum([]).after(optional(params)).set({ triggerRule: "none_failed" }));
  define("withTheSameCondition", (params) => sum([]).after(optional(params)).when(params.full));
});

test("workflow_refusesWhatWouldBeDecidedAtTheUpload", () => {
  const awaits = async () => void (await read());
  const orNothing = (rows) => {
    try {
      return [...rows];
    } catch {
      return [rows];
    }
  };
  const refused = [
    [
      () => {
        const rows = read();
        if (rows) sum(rows);
      },
      /"if \(rows".*step\.when/,
    ],
    [
      () => {
        const { ok } = read();
        sum(ok ? ok : []);
      },
      /"ok \?"/,
    ],
    [(params) => read(params.limit ?? 5), /"params\.limit \?\?".*default in its schema/],
    [
      (params) => {
        const limit = params.limit;
        read(`${limit || 5}`);
      },
      /"limit \|\|"/,
    ],
    [({ limit = 5 }) => read(limit), /limit = 5/],
    [() => sum(read(1) ?? []), /"read\(1\) \?\?"/],
    [
      () => {
        const a = read(),
          b = read();
        sum(b ? [a, b] : []);
      },
      /"b \?"/,
    ],
    [
      () => {
        const rows = read();
        sum(null === rows ? [] : rows);
      },
      /"=== rows/,
    ],
    [
      () => {
        const rows = read();
        sum([rows, `${rows}`.length]);
      },
      /workflow\.test\.js:\d+: .*cannot test or change/,
    ],
    [
      () => {
        const name = read();
        sum([name]).set({ queue: `${name}` });
      },
      /cannot test or change/,
    ],
    [() => sum({ [read()]: 1 }), /as a key/],
    [() => void awaits(), /workflow\.test\.js:\d+: .*remove async and await/],
    [() => sum(orNothing(read())), /workflow\.test\.js:\d+: .*loop over this value/],
    [
      (params) => {
        /* a comment
         of two lines */
        sum(params.rows || []);
      },
      /line 4 of its function/,
    ],
    [() => read(Date.now()), /at the upload/],
    [
      () => {
        read.s(1);
        sum([]);
      },
      /workflow\.test\.js:\d+: .*call the task itself/,
    ],
  ];
  for (const [i, [build, fix]] of refused.entries()) {
    assert.throws(() => define(`decided${i}`, build), fix, String(build));
    workflows.delete(`decided${i}`);
  }
  const settings = { limit: 0 };
  define("constants", ({ limit }) => {
    const rows = read(settings.limit || 5);
    if (!settings.limit)
      sum(rows)
        .when(`${limit} > 0 && ${rows.ok} != false`)
        .set({ link: [read.s()] });
  });
});

test("task_failsIfItDropsACanvas", async () => {
  const dropped = [
    () => void read.map([1]),
    async () => void (await chain(read.s(1), sum.s())),
    () => read.map([1]).set({ labels: { a: "b" } }),
  ];
  for (const [i, handler] of dropped.entries()) {
    const { error } = await run(task(`drops${i}`, handler));
    assert.match(error.message, /workflow\.test\.js:\d+: .*never starts it: add \.delay\(\)/);
  }
  assert.equal(
    (
      await run(
        task("starts", () =>
          chain(read.map([1, 2]), sum.s())
            .delay()
            .get(),
        ),
      )
    ).result,
    2,
  );
});
