// Runs tasks in tests as a node would, without a node.
//
//   import { run } from "windrow/testing";
//   assert.equal((await run(price, order)).result, 21);
import { AsyncLocalStorage } from "node:async_hooks";
import { format } from "node:util";
import { Attempt } from "./src/attempt.js";
import { bytesOf } from "./src/files.js";
import { stringify } from "./src/json.js";
import { tasks } from "./src/task.js";
import { useStorage } from "./src/current.js";
import { TestHost } from "./src/testhost.js";
import { watchRaces } from "./src/waits.js";
export { manifest } from "./src/manifest.js";

const storage = new AsyncLocalStorage();
useStorage(storage);
watchRaces();

// What a task prints belongs to its log.
for (const method of ["debug", "error", "info", "log", "warn"]) {
  const print = console[method].bind(console);
  console[method] = (...args) => {
    const host = storage.getStore()?.host;
    if (host) host.outcome.log += format(...args) + "\n";
    else print(...args);
  };
}

/** A node with settings of the test. */
export class Node {
  constructor({
    attempt = 1,
    checkpoint = null,
    state = {},
    sharedState = {},
    timeout = 300_000,
    taskId = "01940000-0000-7000-8000-000000000000",
    signals = {},
    revoked = false,
    http = {},
    events = {},
    secrets = {},
    variables = {},
    files = {},
    tasks: others = {},
  } = {}) {
    this.settings = {
      attempt,
      checkpoint,
      state: { ...state },
      sharedState: { ...sharedState },
      timeout,
      taskId,
      signals,
      revoked,
      http,
      events,
      secrets,
      variables,
      files,
      tasks: others,
    };
  }
  /** Runs a task until it ends. A failed attempt is not repeated. */
  run(task, ...args) {
    return this.call(task, { args });
  }
  /** Runs a task with the arguments of a call: args, kwargs or input. */
  async call(task, call) {
    const name = typeof task === "string" ? task : task.name;
    if (!tasks.has(name)) throw new Error(`there is no task ${name}: import its module first`);
    const host = new TestHost(this.settings, (child, values) => this.child(child, values));
    const { attempt, taskId, timeout } = this.settings;
    const envelope = {
      task: name,
      id: taskId,
      attempt,
      memory: 128 << 20,
      deadline: new Date(Date.now() + timeout),
      ...call,
    };
    for (;;) {
      const running = new Attempt(host, JSON.parse(stringify(envelope)));
      for (const [file, data] of Object.entries(this.settings.files)) running.files.set(file, bytesOf(data));
      const code = await running.run({ strict: true });
      host.outcome.files = Object.fromEntries(running.files);
      host.idle = undefined;
      if (!code) host.commit();
      if (code && !host.outcome.error)
        host.outcome.error = { type: "soft_timeout", message: "the task stopped after its soft time limit" };
      if (code || !host.deferred) return host.finished();
      envelope.resume = await host.resume();
      envelope.attempt = ++host.attempt;
    }
  }
  async child(name, call) {
    if (name.startsWith("."))
      return (
        await new Node({ ...this.settings, checkpoint: null, revoked: false, files: {} }).call(name.slice(1), call)
      ).result;
    const other = this.settings.tasks[name];
    if (!other)
      throw new Error(
        `${name} is a task of another module: pass a function for it, as new Node({ tasks: { "${name}": () => … } })`,
      );
    return JSON.parse(
      stringify((await other(...(call.input !== undefined ? [call.input] : (call.args ?? [])))) ?? null),
    );
  }
}

/** Runs a task on a node without settings. */
export const run = (task, ...args) => new Node().run(task, ...args);
