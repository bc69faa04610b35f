import type * as api from "./api.js";

/** Options of every method that sends requests. */
export interface Abortable {
  /** Ends the request. Tasks that are already submitted continue. */
  signal?: AbortSignal;
}

/** Options of a submission. */
export interface SubmitOptions extends Abortable {
  /** For 24 hours, a submission with the same key creates nothing new, even in another program. */
  idempotencyKey?: string;
}

/** Selects tasks. Fields that are not set match every task. */
export interface TaskFilter {
  states?: api.Task["state"][];
  /** "MODULE.TASK", or "MODULE." for all tasks of a module. */
  task?: string;
  queue?: string;
  /** The id of the node that runs the task or ran it last. */
  worker?: string;
  labels?: Record<string, string>;
  since?: Date | api.Time;
  /** Exclusive. */
  until?: Date | api.Time;
}

/** Selects runs. Fields that are not set match every run. */
export interface RunFilter {
  states?: api.Run["state"][];
  workflow?: string;
  kind?: api.Run["kind"];
  since?: Date | api.Time;
  /** Exclusive. */
  until?: Date | api.Time;
}

/** Selects events. Fields that are not set match every event. */
export interface EventFilter {
  /** A task's id, or "MODULE.TASK". */
  task?: string;
  run?: string;
  queue?: string;
  /** Such as "task.success", or "task." for all types that start with it. */
  types?: string[];
  /** The id of an event. The stream starts with the next one. Without it, the stream starts with new events. */
  after?: string;
}

/** A piece of a task's output: log text, its progress, or its final state. */
export type TaskUpdate = api.TaskUpdate & { type: "log" | "progress" | "end" };
