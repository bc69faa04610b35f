import type { Json, Task } from "./index.js";

/** What a task has done. */
export interface Outcome<R = any> {
  /** The result as a caller sees it. If the task failed, reading it throws. */
  readonly result: R;
  readonly error: { type: string; message: string; trace?: string; retry?: boolean; after?: string } | undefined;
  /** What the task has printed, and the stack of its error. */
  readonly log: string;
  readonly progress: any[];
  readonly checkpoint: any;
  /** The key-value state after the task. */
  readonly state: Record<string, any>;
  readonly sharedState: Record<string, any>;
  /** The data of the asset events that the task has caused, by asset. */
  readonly events: Record<string, any[]>;
  /** All files after the task, by name. */
  readonly files: Record<string, Uint8Array>;
  /** The canvases that the task has started. */
  readonly runs: any[];
  /** The durations of sleep and defer. */
  readonly waits: string[];
  /** The signals that the task has sent. A test does not deliver them. */
  readonly signals: { to: string; name: string; value: any }[];
}

export interface Settings {
  attempt?: number;
  /** The value that an earlier attempt has stored. */
  checkpoint?: unknown;
  /** The key-value state before the task. */
  state?: Record<string, unknown>;
  sharedState?: Record<string, unknown>;
  /** The time limit in milliseconds. */
  timeout?: number;
  taskId?: string;
  /** The contents of the signals that have been sent, by name. */
  signals?: Record<string, unknown[]>;
  /** Whether the first wait throws Cancelled. */
  revoked?: boolean;
  /** A function for each connection. It returns a Response, or the JSON of one with status 200. */
  http?: Record<string, (request: Request) => unknown>;
  /** The data of earlier asset events, by asset. */
  events?: Record<string, unknown[]>;
  /** The values of the namespace, by name. */
  secrets?: Record<string, string>;
  variables?: Record<string, unknown>;
  /** The files of the call, by name. */
  files?: Record<string, string | Uint8Array>;
  /** A function for each task of another module, by its full name. */
  tasks?: Record<string, (...args: any[]) => unknown>;
}

/** A node with settings of the test. */
export class Node {
  constructor(settings?: Settings);
  /** Runs a task until it ends. A failed attempt is not repeated. */
  run<A extends any[], R>(task: Task<A, R> | string, ...args: A): Promise<Outcome<Json<Awaited<R>>>>;
  call(task: Task | string, call: { args?: unknown[]; kwargs?: object; input?: unknown }): Promise<Outcome>;
}

/** Runs a task on a node without settings. */
export function run<A extends any[], R>(task: Task<A, R> | string, ...args: A): Promise<Outcome<Json<Awaited<R>>>>;

/** Returns the manifest of all tasks, workflows and schedules that are defined. */
export function manifest(): { abi: number; tasks: any[]; workflows?: any[]; schedules?: any[] };
