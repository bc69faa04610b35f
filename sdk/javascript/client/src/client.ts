import type * as api from "./api.js";
import { Connection, type Options, type Request } from "./connection.js";
import { APIError, BatchError, RunError, TaskError } from "./errors.js";
import type { Abortable, EventFilter, RunFilter, SubmitOptions, TaskFilter, TaskUpdate } from "./options.js";
import { messages } from "./stream.js";

/** The parameters of an endpoint: those in its path, its query and its body. */
export type Parameters<E extends keyof api.Endpoints> = Abortable &
  (E extends `${string}{${string}` ? { path: Record<Names<E>, string> } : { path?: never }) &
  Omit<api.Endpoints[E], "response">;

type Names<Path extends string> = Path extends `${string}{${infer Name}}${infer Rest}` ? Name | Names<Rest> : never;

const step = 30; // seconds for which a server waits for a result
const maxBatch = 10_000;
const finalTask = ["success", "failure", "revoked", "skipped", "upstream_failed", "removed"];
const finalRun = ["success", "failed", "cancelled"];

/** Reports whether a task or run has ended. */
function isFinal({ state }: { state: string }): boolean {
  return finalTask.includes(state) || finalRun.includes(state);
}

/** Sends requests to one cluster. */
export class Client {
  readonly #connection: Connection;

  constructor(options: Options = {}) {
    this.#connection = new Connection(options);
  }

  /** The addresses of the servers. */
  get servers(): readonly string[] {
    return this.#connection.servers;
  }

  /**
   * Sends a request to any endpoint that exchanges JSON. docs/reference/api.md lists them.
   *
   *     await client.request("PUT /v1/queues/{name}", { path: { name: "mail" }, body: { rate_limit: "10/s" } });
   */
  async request<E extends keyof api.Endpoints>(
    endpoint: E,
    ...[parameters]: {} extends Parameters<E> ? [Parameters<E>?] : [Parameters<E>]
  ): Promise<api.Endpoints[E]["response"]> {
    const {
      path = {},
      query,
      body,
      signal,
    } = (parameters ?? {}) as {
      path?: Record<string, string>;
      query?: Record<string, unknown>;
      body?: unknown;
      signal?: AbortSignal;
    };
    const [method, template] = endpoint.split(" ") as [string, string];
    const request: Request = {
      method,
      path: template.replace(/{(\w+)}/g, (_, name) => encodeURIComponent(path[name]!)),
      signal,
    };
    if (query) request.query = query;
    if (method === "POST" || body !== undefined) request.body = JSON.stringify(body ?? {});
    return this.#connection.json(request);
  }

  /** Submits a call. It returns once the task is stored durably, without waiting for it to run. */
  submit(call: api.Call, options?: SubmitOptions): Promise<api.Submitted> {
    return this.#submit("/v1/tasks", call, options);
  }

  /** Submits a call and waits for the task to end, with success or not. */
  async submitWait(call: api.Call, options?: SubmitOptions): Promise<api.Task> {
    const task = await this.#submit<api.Task>("/v1/tasks", call, options, step);
    return isFinal(task) ? task : this.wait(task.id, options);
  }

  /** Submits a call and returns the result of the task. For a task without success, it throws a TaskError. */
  async run<Result = unknown>(call: api.Call, options?: SubmitOptions): Promise<Result> {
    return result<Result>(await this.submitWait(call, options));
  }

  /**
   * Submits many calls and returns the ids of their tasks, in the same order. Up to 10,000 calls are accepted as a whole or not
   * at all. If a later batch of a longer list fails, it throws a BatchError with the ids of those before.
   */
  async submitBatch(calls: readonly api.Call[], options: SubmitOptions = {}): Promise<string[]> {
    const ids: string[] = [];
    for (let n = 0; ids.length < calls.length; n++) {
      const lines = calls.slice(ids.length, ids.length + maxBatch).map((call) => `${JSON.stringify(call)}\n`);
      const key = options.idempotencyKey && n > 0 ? `${options.idempotencyKey}-${n}` : options.idempotencyKey;
      const request = {
        method: "POST",
        path: "/v1/tasks/batch",
        body: lines.join(""),
        contentType: "application/x-ndjson",
      };
      try {
        ids.push(
          ...(await this.#connection.json<api.Batch>({ ...request, key, extraTime: step, signal: options.signal })).ids,
        );
      } catch (error) {
        if (error instanceof APIError && error.line) error.line += ids.length;
        throw n > 0 ? new BatchError(ids, error) : error;
      }
    }
    return ids;
  }

  /** Submits a canvas. It returns once the canvas is stored durably, without waiting for its tasks. */
  canvas(canvas: api.Canvas, options?: SubmitOptions): Promise<api.Started> {
    return this.#submit("/v1/canvas", canvas, options);
  }

  /** Submits a canvas and waits for its run to end, with success or not. */
  async canvasWait(canvas: api.Canvas, options?: SubmitOptions): Promise<api.Run> {
    const run = await this.#submit<api.Run>("/v1/canvas", canvas, options, step);
    return isFinal(run) ? run : this.waitRun(run.id, options);
  }

  /** Starts a run of a workflow. It returns once the run is stored durably. */
  startWorkflow(name: string, start: api.WorkflowStart = {}, options?: SubmitOptions): Promise<api.Started> {
    return this.#submit(`/v1/workflows/${encodeURIComponent(name)}/runs`, start, options);
  }

  #submit<T>(path: string, body: object, options: SubmitOptions = {}, wait = 0): Promise<T> {
    const key = options.idempotencyKey ?? (body as { idempotency_key?: string }).idempotency_key;
    return this.#connection.json({
      method: "POST",
      path,
      body: JSON.stringify(body),
      key,
      wait,
      signal: options.signal,
    });
  }

  /** Returns the current state of a task. */
  task(id: string, options?: Abortable): Promise<api.Task> {
    return this.request("GET /v1/tasks/{id}", { path: { id }, ...options });
  }

  /** Waits for a task to end, with success or not. It survives a change of leader and the restart of a node. */
  wait(id: string, options?: Abortable): Promise<api.Task> {
    return this.#wait(`/v1/tasks/${encodeURIComponent(id)}`, options);
  }

  /** Returns the current state of a run. */
  getRun(id: string, options?: Abortable): Promise<api.Run> {
    return this.request("GET /v1/runs/{id}", { path: { id }, ...options });
  }

  /** Waits for a run to end, with success or not. It survives a change of leader and the restart of a node. */
  waitRun(id: string, options?: Abortable): Promise<api.Run> {
    return this.#wait(`/v1/runs/${encodeURIComponent(id)}`, options);
  }

  async #wait<T extends { state: string }>(path: string, options: Abortable = {}): Promise<T> {
    for (;;) {
      const found = await this.#connection.json<T>({ method: "GET", path, wait: step, signal: options.signal });
      if (isFinal(found)) return found;
    }
  }

  /**
   * Yields tasks as they end, with success or not. It follows the events of the cluster instead of asking for each task again
   * and again, so it also suits thousands of tasks.
   */
  async *results(ids: Iterable<string>, options: Abortable = {}): AsyncGenerator<api.Task, void, undefined> {
    if (this.#connection.index === 0) await this.cluster(options);
    const after = `${this.#connection.index}-0`; // the following reads see what has happened until now
    const open = new Set<string>(); // ids of the cluster, also for tasks with a client's id
    for (const id of ids) {
      const task = await this.task(id, options);
      if (isFinal(task)) yield task;
      else open.add(task.id);
    }
    if (open.size === 0) return;
    const types = finalTask.map((state) => `task.${state}`);
    for await (const event of this.events({ types, after, ...options })) {
      // After a gap in the events, every task may have ended.
      for (const id of event.type === "reset" ? [...open] : [event.task_id!]) {
        if (!open.has(id)) continue;
        const task = await this.task(id, options);
        if (!isFinal(task)) continue;
        open.delete(id);
        yield task;
      }
      if (open.size === 0) return;
    }
  }

  /** Lists tasks, newest first, but steps with their run. */
  tasks(
    { states, labels, since, until, ...filter }: TaskFilter = {},
    options?: Abortable,
  ): AsyncGenerator<api.Task, void, undefined> {
    const label = Object.entries(labels ?? {}).map(([name, value]) => `${name}=${value}`);
    return this.#list(
      "/v1/tasks",
      { ...filter, state: states?.join(), label, since: time(since), until: time(until) },
      options,
    );
  }

  /** Lists runs, newest first. */
  runs(
    { states, since, until, ...filter }: RunFilter = {},
    options?: Abortable,
  ): AsyncGenerator<api.Run, void, undefined> {
    return this.#list(
      "/v1/runs",
      { ...filter, state: states?.join(), since: time(since), until: time(until) },
      options,
    );
  }

  /** Lists the tasks of a run, in the order of its canvas. */
  runTasks(id: string, options?: Abortable): AsyncGenerator<api.RunTask, void, undefined> {
    return this.#list(`/v1/runs/${encodeURIComponent(id)}/tasks`, {}, options);
  }

  async *#list<T>(
    path: string,
    query: Record<string, unknown>,
    options: Abortable = {},
  ): AsyncGenerator<T, void, undefined> {
    for (let cursor: string | undefined; ;) {
      const request = { method: "GET", path, query: { ...query, cursor }, signal: options.signal };
      const page = await this.#connection.json<{ items: T[]; next_cursor?: string }>(request);
      yield* page.items; // a page can be empty although more follow
      if (!page.next_cursor) return;
      cursor = page.next_cursor;
    }
  }

  /** Revokes a waiting task. With `terminate`, it also stops a running one. */
  revoke(
    id: string,
    { terminate = false, ...options }: Abortable & { terminate?: boolean } = {},
  ): Promise<api.Submitted> {
    return this.request("POST /v1/tasks/{id}/revoke", { path: { id }, body: { terminate }, ...options });
  }

  /** Sends a signal with any JSON value to a task. */
  signalTask(id: string, name: string, value: unknown = true, options?: Abortable): Promise<api.Submitted> {
    return this.request("POST /v1/tasks/{id}/signals/{name}", { path: { id, name }, body: value, ...options });
  }

  /** Revokes all tasks that match, and returns their number. With a limit, it sends a single request, otherwise as many as needed. */
  async revokeAll(which: api.RevokeMany, options?: Abortable): Promise<number> {
    for (let sum = 0; ;) {
      const { revoked, more } = await this.request("POST /v1/tasks/revoke", { body: which, ...options });
      sum += revoked;
      if (!more || which.limit || revoked === 0) return sum;
    }
  }

  /** Runs a failed task or a dead letter again, as a new task with the current code or that of `version`. The step of a workflow run is cleared instead. */
  retryTask(id: string, { signal, ...body }: Abortable & api.RetryOne = {}): Promise<api.TaskRetry> {
    return this.request("POST /v1/tasks/{id}/retry", { path: { id }, body, signal });
  }

  /** Retries the failed tasks that match, up to a limit. If `more` is true in the response, repeat the request. */
  retryTasks(which: api.RetryMany, options?: Abortable): Promise<api.RetriedMany> {
    return this.request("POST /v1/tasks/retry", { body: which, ...options });
  }

  /** Closes failures by their `ids` or their `cause`, without running them again. If `more` is true in the response, repeat the request. */
  dismiss(which: api.Dismiss, options?: Abortable): Promise<api.Dismissed> {
    return this.request("POST /v1/tasks/dismiss", { body: which, ...options });
  }

  /** Lets dead-lettered tasks of a queue run again, as new tasks. */
  replayDead(queue: string, replay: api.Replay = {}, options?: Abortable): Promise<api.Replayed> {
    return this.request("POST /v1/queues/{name}/dead/replay", { path: { name: queue }, body: replay, ...options });
  }

  /** Cancels a run: waiting tasks are revoked, running ones are stopped. */
  cancelRun(id: string, options?: Abortable): Promise<api.Started> {
    return this.request("POST /v1/runs/{id}/cancel", { path: { id }, ...options });
  }

  /** Starts no more tasks of a run. Running ones continue. */
  pauseRun(id: string, options?: Abortable): Promise<api.Started> {
    return this.request("POST /v1/runs/{id}/pause", { path: { id }, ...options });
  }

  /** Undoes pauseRun. */
  resumeRun(id: string, options?: Abortable): Promise<api.Started> {
    return this.request("POST /v1/runs/{id}/resume", { path: { id }, ...options });
  }

  /** Clears all nodes of a workflow's run, or only the failed ones, so that they run again. */
  clearRun(id: string, which: api.Clear = {}, options?: Abortable): Promise<api.Cleared> {
    return this.request("POST /v1/runs/{id}/clear", { path: { id }, body: which, ...options });
  }

  /** Clears a node of a run and everything downstream, so that they run again. */
  clearNode(id: string, node: string, which: api.Clear = {}, options?: Abortable): Promise<api.Cleared> {
    return this.request("POST /v1/runs/{id}/tasks/{node}/clear", { path: { id, node }, body: which, ...options });
  }

  /** Sends a signal with any JSON value to a run. */
  signalRun(id: string, name: string, value: unknown = {}, options?: Abortable): Promise<api.Started> {
    return this.request("POST /v1/runs/{id}/signals/{name}", { path: { id, name }, body: value, ...options });
  }

  /** Answers the approval that a step waits for, with a value that matches its form. If it has assignees, `user` must be one of them. */
  answerNode(id: string, node: string, user: string, answer: unknown, options: Abortable = {}): Promise<api.Started> {
    return this.#answer(id, node, user, answer, options);
  }

  /** Approves the approval that a step waits for. `fields` has the other fields of its form. `user` is as in `answerNode`. */
  approveNode(id: string, node: string, user = "", fields: object = {}, options: Abortable = {}): Promise<api.Started> {
    return this.#answer(id, node, user, fields, options, true);
  }

  /** Rejects an approval, like `approveNode`. If its form has no field `approved`, this skips the step. */
  rejectNode(id: string, node: string, user = "", fields: object = {}, options: Abortable = {}): Promise<api.Started> {
    return this.#answer(id, node, user, fields, options, false);
  }

  #answer(
    id: string,
    node: string,
    user: string,
    answer: unknown,
    { signal }: Abortable,
    approved?: boolean,
  ): Promise<api.Started> {
    const path = `/v1/runs/${encodeURIComponent(id)}/tasks/${encodeURIComponent(node)}/answer`;
    return this.#connection.json({
      method: "POST",
      path,
      query: { approved },
      body: JSON.stringify(answer),
      user,
      signal,
    });
  }

  /** Returns the log of a task as text. With `attempt`, it returns only that of one attempt. */
  async logs(id: string, { attempt, signal }: Abortable & { attempt?: number } = {}): Promise<string> {
    const path = `/v1/tasks/${encodeURIComponent(id)}/logs`;
    return (await this.#connection.send({ method: "GET", path, query: { attempt }, accept: "text/plain", signal }))
      .text;
  }

  /**
   * Streams the log and progress of a task from the beginning, until the task has ended. The last update has the type "end".
   * The stream survives the loss of a server.
   */
  async *follow(
    id: string,
    { attempt, signal }: Abortable & { attempt?: number } = {},
  ): AsyncGenerator<TaskUpdate, void, undefined> {
    const path = `/v1/tasks/${encodeURIComponent(id)}/logs`;
    for await (const { type, data } of messages(this.#connection, {
      method: "GET",
      path,
      query: { follow: true, attempt },
      signal,
    })) {
      if (type !== "log" && type !== "progress" && type !== "end") continue;
      yield { ...(JSON.parse(data || "{}") as api.TaskUpdate), type };
      if (type === "end") return;
    }
  }

  /**
   * Streams what the cluster commits. After a broken connection, the stream continues with the next event, if necessary from
   * another server. An event of the type "reset" marks a gap: the servers no longer have the events after the last one.
   */
  async *events({ types, after, signal, ...filter }: EventFilter & Abortable = {}): AsyncGenerator<
    api.Event,
    void,
    undefined
  > {
    const request = { method: "GET", path: "/v1/events", query: { ...filter, type: types?.join() }, signal };
    for await (const { id, type, data } of messages(this.#connection, request, after)) {
      yield type === "reset" ? ({ id, type } as api.Event) : (JSON.parse(data) as api.Event);
    }
  }

  /** Returns the members of the cluster and its leader. */
  cluster(options?: Abortable): Promise<api.Cluster> {
    return this.request("GET /v1/cluster", options);
  }
}

/** Returns the result of a task that has ended. For a task without success, it throws a TaskError. */
export function result<Result = unknown>(task: api.Task): Result {
  if (task.state !== "success") throw new TaskError(task);
  return task.result as Result;
}

/** Returns the result of a run that has ended. For a run without success, it throws a RunError. */
export function runResult<Result = unknown>(run: api.Run): Result {
  if (run.state !== "success") throw new RunError(run);
  return run.result as Result;
}

/** Returns the id of the unfinished task that has the unique key of a refused call. */
export function duplicateOf(error: unknown): string | undefined {
  return error instanceof APIError && error.code === "duplicate" ? error.id : undefined;
}

function time(value: Date | string | undefined): string | undefined {
  return value instanceof Date ? value.toISOString() : value;
}
