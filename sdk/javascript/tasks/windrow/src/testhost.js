// The host of tasks in tests. It records what a task reports, and runs its children at once.
import {
  CANCELLED,
  CHANGE,
  COMMIT,
  DEFER,
  DISCARD,
  EMIT,
  EVENTS,
  FAIL,
  GET,
  KEEP,
  KEPT,
  LOG,
  OUTPUT,
  PROGRESS,
  REMAINING,
  REPLACE,
  SECRET,
  SPAWN,
  VARIABLE,
  WAIT,
} from "./host.js";
import { runCanvas } from "./eager.js";

const encoder = new TextEncoder(),
  decoder = new TextDecoder();

/** What a task has done. */
class Outcome {
  error = undefined; // { type, message, trace, retry, after }
  log = "";
  progress = [];
  checkpoint = null;
  state = {}; // the key-value state after the task
  sharedState = {};
  events = {}; // the data of the asset events that the task has caused, by asset
  files = {}; // the bytes of each file after the task
  runs = []; // the canvases that the task has started
  signals = []; // those that the task has sent; a test does not deliver them
  waits = []; // the durations of sleep and defer
  #result = null;

  /** The result as a caller sees it. If the task failed, reading it throws. */
  get result() {
    if (!this.error) return this.#result;
    throw Object.assign(new Error(`the task failed: ${this.error.type}: ${this.error.message}\n${this.log}`), {
      type: this.error.type,
    });
  }
  set result(value) {
    this.#result = value;
  }
}

export class TestHost {
  outcome = new Outcome();
  #results = new Map(); // promises of runs by id
  #ended = new Map(); // runs by id
  #requests = []; // promises of responses
  #isIdling = false;
  #message = "";
  #changes = new Map(); // of the state: JSON by name, "" for a deleted key

  constructor(settings, runTask) {
    this.settings = settings;
    this.signals = structuredClone(settings.signals);
    this.attempt = settings.attempt;
    this.runTask = runTask;
    this.outcome.checkpoint = settings.checkpoint;
    this.outcome.state = settings.state;
    this.outcome.sharedState = settings.sharedState;
    this.end = Date.now() + settings.timeout;
  }

  call(operation, data) {
    const text = typeof data === "string" ? data : data ? decoder.decode(data) : "";
    const answer = this.#operate(operation, text);
    return typeof answer === "number" ? answer : encoder.encode(answer ?? "");
  }

  read() {
    return encoder.encode(this.#message);
  }

  #operate(operation, text) {
    const { outcome } = this;
    switch (operation) {
      case OUTPUT:
        outcome.result = JSON.parse(text);
        return;
      case FAIL:
        outcome.error = JSON.parse(text);
        return;
      case LOG:
        outcome.log += text;
        return;
      case PROGRESS:
        outcome.progress.push(JSON.parse(text));
        return;
      case REMAINING:
        return String(Math.max(0, this.end - Date.now()));
      case KEEP:
        outcome.checkpoint = text ? JSON.parse(text) : null;
        return;
      case KEPT:
        return outcome.checkpoint === null ? "" : JSON.stringify(outcome.checkpoint);
      case GET:
        return this.#stored(JSON.parse(text));
      case CHANGE:
        return this.#change(JSON.parse(text));
      case COMMIT:
        return this.commit();
      case EMIT:
        return this.#emit(JSON.parse(text));
      case EVENTS:
        return JSON.stringify(this.#events(text).map((extra, i) => ({ number: i + 1, extra })));
      case SECRET:
        return this.#secret(text);
      case VARIABLE:
        return JSON.stringify(this.settings.variables[text]);
      case CANCELLED:
        return; // only waits throw it here
      case DISCARD:
        this.#changes.clear();
        return;
      case SPAWN:
        return this.#start(JSON.parse(text));
      case WAIT:
        return this.#wait(JSON.parse(text));
      case DEFER:
        this.deferred = JSON.parse(text);
        return;
      case REPLACE:
        this.replacement = this.#start(JSON.parse(text));
        return;
    }
    this.#message = `a test has no operation ${operation}`;
    return -1;
  }

  #secret(name) {
    if (Object.hasOwn(this.settings.secrets, name)) return this.settings.secrets[name];
    this.#message = `no secret ${name} in this test: pass new Node({ secrets: { ${name}: … } })`;
    return -7;
  }

  #emit({ asset, extra }) {
    (this.outcome.events[asset] ??= []).push(extra);
  }

  #events(asset) {
    return [...(this.settings.events[asset] ?? []), ...(this.outcome.events[asset] ?? [])];
  }

  #stored({ key, shared }) {
    const stored = shared ? this.outcome.sharedState : this.outcome.state,
      name = JSON.stringify([shared, key]);
    return this.#changes.get(name) ?? (Object.hasOwn(stored, key) ? JSON.stringify(stored[key]) : "");
  }

  #change({ key, shared, value, add }) {
    const sum = add && JSON.parse(this.#stored({ key, shared }) || "0") + add;
    this.#changes.set(
      JSON.stringify([shared, key]),
      value !== undefined ? JSON.stringify(value) : add ? String(sum) : "",
    );
  }

  /** Makes the changes of the state take effect. */
  commit() {
    for (const [name, text] of this.#changes) {
      const [shared, key] = JSON.parse(name),
        stored = shared ? this.outcome.sharedState : this.outcome.state;
      if (text) stored[key] = JSON.parse(text);
      else delete stored[key];
    }
    this.#changes.clear();
  }

  #start(canvas) {
    const id = `run-${this.outcome.runs.push(canvas)}`;
    const form = canvas.workflow ? { task: canvas.workflow, input: canvas.params } : canvas; // a function in tasks stands in for it
    const result = runCanvas(form, this.runTask).then(
      (value) => ({ id, state: "success", result: value }),
      (error) => ({ id, state: "failed", error: { type: error.type ?? "error", message: error.message } }),
    );
    this.#results.set(id, result);
    result.then((run) => this.#ended.set(id, this.#ended.get(id) ?? run));
    return id;
  }

  /** Waits for a run. */
  finish(id) {
    return this.#results.get(id);
  }

  /** Calls idle whenever no child and no request is running, until it returns false or the function has ended. */
  async whenIdle(idle) {
    this.idle = idle;
    if (this.#isIdling) return;
    this.#isIdling = true;
    do {
      await Promise.allSettled([...this.#results.values(), ...this.#requests.splice(0)]);
      await new Promise(setImmediate);
    } while (this.#ended.size < this.#results.size || this.#requests.length || this.idle?.());
    this.#isIdling = false;
  }

  /** Answers WAIT at once. */
  #wait({ runs, signals, after, cancelled, cancel, send }) {
    if (cancel && !this.#ended.has(cancel)) this.#ended.set(cancel, { id: cancel, state: "cancelled" });
    if (send) this.outcome.signals.push(send);
    const resume = { runs: runs.map((id) => this.#ended.get(id) ?? { id, state: "running" }) },
      name = signals.find((signal) => this.signals[signal]?.length);
    if (this.settings.revoked && !cancelled) resume.cancelled = true;
    else if (name) resume.signal = { name, value: this.signals[name].shift() };
    else if (!runs.length && !after) {
      this.#message = `no signal ${signals[0]} in this test: pass new Node({ signals: { ${signals[0]}: […] } })`;
      return -7;
    }
    this.commit();
    this.end = Date.now() + this.settings.timeout;
    return JSON.stringify({ attempt: ++this.attempt, deadline: new Date(this.end), resume });
  }

  noteSleep(time) {
    this.outcome.waits.push(time);
  }

  /** Sends a request to the function of a test. */
  async fetch(connection, request) {
    const answer = this.settings.http[connection];
    if (!answer)
      throw new TypeError(
        `connection ${connection}: pass a function for it, as new Node({ http: { ${connection}: (request) => … } })`,
      );
    this.#requests.push(answer(request));
    const response = await this.#requests.at(-1);
    return response instanceof Response ? response : Response.json(response ?? null);
  }

  /** Returns what a task finds after defer. */
  async resume() {
    const { state, wait = [], after } = this.deferred;
    this.deferred = undefined;
    if (after) this.outcome.waits.push(after);
    return { state, runs: await Promise.all(wait.map((id) => this.finish(id))) };
  }

  /** Returns the outcome, after all children have ended. */
  async finished() {
    const replacement = this.replacement && (await this.finish(this.replacement));
    if (replacement?.error) this.outcome.error = { type: "dependency", message: replacement.error.message };
    else if (replacement) this.outcome.result = replacement.result;
    await Promise.all(this.#results.values());
    return this.outcome;
  }
}
