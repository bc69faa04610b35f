import type { Problem, Run, Task } from "./api.js";

/** A server has refused a request. The message says what to do. */
export class APIError extends Error {
  override readonly name = "APIError";
  /** HTTP status code. */
  readonly status: number;
  /** Stable name of the error, such as "module_not_found". It is empty if something other than Windrow has answered. */
  readonly code: Problem["code"] | "";
  /** Path of the invalid field, if any. */
  readonly field?: string;
  /** Number of the invalid call in a batch, counted from 1. */
  line?: number;
  /** Id of the task that the error refers to. With the code "duplicate", it is the unfinished task with the same unique key. */
  readonly id?: string;
  /** Identifies an internal error in the log of the node. */
  readonly incident?: string;

  constructor(status: number, problem: Partial<Problem>) {
    const { code = "", title = `HTTP status ${status}`, detail, field, line, id, incident } = problem;
    super(title + (code && ` (${code})`) + (detail ? `: ${detail}` : ""));
    this.status = status;
    this.code = code;
    Object.assign(this, { field, line, id, incident });
  }
}

/** No server has answered in time. */
export class UnreachableError extends Error {
  override readonly name = "UnreachableError";
  readonly servers: readonly string[];
  /** Reports that the request may have changed something. It is safe to repeat it with the same `key`. */
  readonly unknown: boolean;
  /** The idempotency key of a POST request. */
  readonly key?: string;

  constructor(servers: readonly string[], unknown: boolean, key: string | undefined, cause: unknown) {
    const again = key ? `; it is safe to repeat it with the idempotency key ${key}` : "";
    const outcome = unknown ? ` (the request may have been carried out${again})` : "";
    super(`no response from ${servers.join(", ")}: ${describe(cause)}${outcome}`, { cause });
    this.servers = servers;
    this.unknown = unknown;
    if (key) this.key = key;
  }
}

/** A stream was cut off, and no server continues it. To go on later, pass `after` to the method that created it. */
export class InterruptedError extends Error {
  override readonly name = "InterruptedError";
  readonly after: string;

  constructor(after: string, cause: unknown) {
    super(`the stream was interrupted: ${describe(cause)}`, { cause });
    this.after = after;
  }
}

/** A task has ended without success. */
export class TaskError extends Error {
  override readonly name = "TaskError";
  readonly task: Task;

  constructor(task: Task) {
    super(`task ${task.id} (${task.task}): ${task.state}${reason(task)}`);
    this.task = task;
  }

  /** The error type, such as "timeout" or one that the task has chosen. */
  get type(): string | undefined {
    return this.task.error?.type;
  }
}

/** A run has ended without success. */
export class RunError extends Error {
  override readonly name = "RunError";
  readonly run: Run;

  constructor(run: Run) {
    super(`run ${run.id} (${run.kind}): ${run.state}${reason(run)}`);
    this.run = run;
  }

  /** The error type of the first task that failed. */
  get type(): string | undefined {
    return this.run.error?.type;
  }
}

/** Only the first calls of a long list were accepted, because a later batch has failed. `cause` is its error. */
export class BatchError extends Error {
  override readonly name = "BatchError";
  /** The ids of the accepted tasks, in the order of their calls. */
  readonly ids: string[];

  constructor(ids: string[], cause: unknown) {
    super(`after ${ids.length} calls were accepted: ${describe(cause)}`, { cause });
    this.ids = ids;
  }
}

function reason({ error }: Task | Run): string {
  return error ? `: ${error.type}${error.message && `: ${error.message}`}` : "";
}

/** Returns the text of an error. fetch hides the reason of its errors in their cause. */
function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error instanceof TypeError && error.cause instanceof Error
    ? describe(error.cause)
    : error.message || error.name;
}
