// What a running task can know and report.
import { ask, KEEP, KEPT, PROGRESS, REMAINING } from "./host.js";
import { parse, stringify } from "./json.js";
import { current } from "./current.js";
import { Result } from "./run.js";

/** The current attempt at a task. */
export const context = {
  /** The call as the host passed it, with args, kwargs and input as the caller wrote them. */
  get call() {
    return current().call;
  },
  /** The name of the task, without its module. */
  get task() {
    return current().call.task;
  },
  /** The id of the task. It is the same in all attempts. */
  get taskId() {
    return current().call.id ?? "";
  },
  /** The number of the attempt, from 1. */
  get attempt() {
    return current().call.attempt ?? 1;
  },
  /** The id that the caller chose for the task. */
  get clientId() {
    return current().call.client_id;
  },
  /** The queue of the task. */
  get queue() {
    return current().call.queue ?? "default";
  },
  /** The priority of the task, from 0 to 9. Tasks with 9 run first. */
  get priority() {
    return current().call.priority ?? 5;
  },
  /** The headers of the call. */
  get headers() {
    return current().call.headers ?? {};
  },
  /** The labels of the task. */
  get labels() {
    return current().call.labels ?? {};
  },
  /** The id of the first task of the canvas or workflow, and of all that it has started. It can be this task. */
  get rootId() {
    return current().call.root ?? this.clientId ?? this.taskId;
  },
  /** The id of the task before this one in its canvas or workflow, or of the task that started it. */
  get parentId() {
    return current().call.parent;
  },
  /** The number of earlier attempts that ended in a retry. */
  get retries() {
    return current().call.retries ?? 0;
  },
  /** The number of times that a worker has started the task, including this one. */
  get delivery() {
    return current().call.delivery ?? 1;
  },
  /** Whether a worker was lost while it ran this task. */
  get redelivered() {
    return current().call.redelivered ?? false;
  },
  /** The time at which the host kills the attempt. */
  get deadline() {
    const { deadline } = current().call;
    return deadline && new Date(deadline);
  },
  /** The memory limit in bytes. */
  get memory() {
    return current().call.memory;
  },
  /** The state from defer, or null if the task has not called it. */
  get state() {
    return current().call.resume?.state?.state ?? null;
  },
  /** The runs for which defer has waited, in the same order. */
  get runs() {
    return (current().call.resume?.runs ?? []).map((run) => new Result({ ...run, knownAt: 0 }));
  },
  /** A signal that aborts at the soft time limit, or at the deadline if there is none. */
  get signal() {
    return current().signal;
  },
  /** Returns the milliseconds until the soft time limit, or until the deadline if there is none. */
  remaining: () => Number(ask(current().host, REMAINING)),
};

/** Reports the progress of the task. The first argument can also be an object with anything else. */
export function progress(done, total, note) {
  const report = done !== null && typeof done === "object" ? done : { done, total, note };
  current().throwIfCancelled();
  ask(current().host, PROGRESS, JSON.stringify(report));
}

/** Stores a value for the next attempts at the task. Null deletes it. */
export function saveCheckpoint(value) {
  ask(current().host, KEEP, value === undefined || value === null ? undefined : stringify(value));
}

/** Returns the latest checkpoint of this or an earlier attempt, or null. */
export function loadCheckpoint() {
  const text = ask(current().host, KEPT);
  return text ? parse(text) : null;
}
