import type { CallOptions, Duration, RetryPolicy, SingleCallOptions } from "./options.js";

export type { CallOptions, Duration, RetryPolicy, SingleCallOptions };

export interface TaskOptions<S = unknown> extends CallOptions {
  description?: string;
  /** The schema of the task's argument. Without it, the function gets all arguments as the caller wrote them. */
  params?: S;
  /** The connections that the task uses. */
  connections?: string[];
  /** The secrets that the task reads. */
  secrets?: string[];
  /** The hosts that fetch can reach: "public" for the whole internet, or names such as "*.example.com". */
  network?: string | string[];
  capabilities?: string[];
}

/** A value as it arrives in another task. It travels as JSON, so a Date becomes a string. */
export type Json<T> = unknown extends T
  ? T
  : T extends string | number | boolean | null | undefined | void
    ? T
    : T extends { toJSON(): infer J }
      ? J
      : T extends ReadonlyMap<any, any> | ReadonlySet<any> | bigint | Function
        ? { error: "this value cannot be sent as JSON" }
        : T extends (infer Item)[]
          ? Item[] extends T
            ? Json<Item>[]
            : { [K in keyof T]: Json<T[K]> }
          : { [K in keyof T]: Json<T[K]> };

/** Rejects a task whose function expects arguments that cannot arrive. */
type NameIfJson<A> =
  Json<A> extends A
    ? string
    : "Arguments are JSON: use a string for a Date, an array for a Set, and an object for a Map";

/** A task. It is still a function that you can call. */
export interface Task<A extends any[] = any[], R = any> {
  (...args: A): R;
  readonly name: string;
  /** A call for a canvas. In a chain, the result of the previous task comes before its arguments. */
  s(...args: any[]): Canvas<Json<Awaited<R>>>;
  /** A call that does not receive the result of the previous task. */
  si(...args: A): Canvas<Json<Awaited<R>>>;
  /** Starts the task from another task. */
  delay(...args: A): Result<Json<Awaited<R>>>;
  /** Runs the task for each item: in a workflow as a step, and in a task as a canvas. */
  map(items: Iterable<A[0]> | Value, options?: MapOptions): any;
  starmap(items: Iterable<any[]>): Canvas<Json<Awaited<R>>[]>;
  chunks(items: Iterable<any[]>, size: number): Canvas<Json<Awaited<R>>[][]>;
}

export function task<A extends any[], R>(name: NameIfJson<A>, handler: (...args: A) => R): Task<A, R>;
export function task<S extends object, R>(
  name: string,
  options: TaskOptions<S> & { params: S },
  handler: (input: schema.Infer<S>) => R,
): Task<[input: schema.Input<S>], R>;
export function task<A extends any[], R>(
  name: NameIfJson<A>,
  options: TaskOptions,
  handler: (...args: A) => R,
): Task<A, R>;

/** A task of another module: external("mail.send"). */
export function external<A extends any[] = any[], R = any>(name: string): Task<A, R>;

/** One or more tasks that run together as a run. */
export interface Canvas<R = any> {
  link(...callbacks: Canvas[]): Canvas<R>;
  linkError(...callbacks: Canvas[]): Canvas<R>;
  set(options: SingleCallOptions & { [option: string]: unknown }): Canvas<R>;
  /** Starts a run. It starts when this attempt has succeeded or waits. */
  delay(): Result<R>;
}

export function chain(...canvases: Canvas[]): Canvas;
export function chain(canvases: Canvas[]): Canvas;
export function group<R>(...canvases: Canvas<R>[]): Canvas<R[]>;
export function group<R>(canvases: Canvas<R>[]): Canvas<R[]>;
export function chord<R>(header: Canvas[], body: Canvas<R>): Canvas<R>;

/** A child run that a task has started, with its result. */
export interface Result<R = any> {
  readonly id: string;
  readonly state: "queued" | "running" | "success" | "failed" | "cancelled" | "unknown";
  /** Reports whether the run has ended, with success or not. */
  ready(): boolean;
  /** Cancels the run, which can clean up. It counts as a wait. */
  revoke(): void;
  /** Sends a signal to the only task of the run, like sendSignal. */
  signal(name: string, content?: unknown): void;
  /** Returns the result, and waits for it without a worker slot. It throws RunError if the run failed. */
  get(options?: { timeout?: Duration }): Promise<R>;
}

/** Sends a signal to another task, exactly once. It counts as a wait, and throws RunError if that task has ended. */
export function sendSignal(id: string, name: string, content?: unknown): void;
/** Waits without a worker slot, for a duration or until a time. */
export function sleep(duration: Duration | Date): Promise<void>;
/** Waits for a signal, and returns its content, or true. After the timeout it returns the default, or throws TimeoutError. */
export function waitFor<T = any, D = T>(name: string, options?: { timeout?: Duration; default?: D }): Promise<T | D>;
/** The timeout of a wait is over. */
export class TimeoutError extends TaskError {}
/** The task was revoked. The pending waits throw it once. */
export class Cancelled extends TaskError {}
/** Ends the attempt, and calls the function again when all the runs have ended or the time is over. */
export function defer(wait: { state?: unknown; after?: Duration; runs?: Result[] }): Promise<never>;
/** Ends the attempt, and makes the result or failure of a canvas that of the task. */
export function replace(canvas: Canvas): Promise<never>;

/** The current attempt at a task. */
export const context: {
  /** The arguments as the caller wrote them. */
  readonly call: {
    readonly args?: any[];
    readonly kwargs?: Record<string, any>;
    readonly input?: any;
    readonly [member: string]: any;
  };
  readonly task: string;
  readonly taskId: string;
  readonly attempt: number;
  /** The id that the caller chose for the task. */
  readonly clientId: string | undefined;
  readonly queue: string;
  /** From 0 to 9. Tasks with 9 run first. */
  readonly priority: number;
  readonly headers: Record<string, any>;
  readonly labels: Record<string, string>;
  /** The first task of the canvas or workflow, and of all that it has started. It can be this task. */
  readonly rootId: string;
  /** The task before this one in its canvas or workflow, or the task that started it. */
  readonly parentId: string | undefined;
  /** The number of earlier attempts that ended in a retry. */
  readonly retries: number;
  /** The number of times that a worker has started the task, including this one. */
  readonly delivery: number;
  /** Whether a worker was lost while it ran this task. */
  readonly redelivered: boolean;
  readonly deadline: Date | undefined;
  readonly memory: number | undefined;
  /** The state from defer, or null. */
  readonly state: any;
  /** The runs for which defer has waited. */
  readonly runs: Result[];
  /** Aborts at the soft time limit, or at the deadline if there is none. */
  readonly signal: AbortSignal;
  /** The milliseconds until the soft time limit, or until the deadline if there is none. */
  remaining(): number;
};

export function progress(done: number, total?: number, note?: string): void;
export function progress(report: object): void;
/** Stores a value of up to 64 KiB for the next attempts at the task. Null deletes it. */
export function saveCheckpoint(value: unknown): void;
/** Returns the latest checkpoint of this or an earlier attempt, or null. */
export function loadCheckpoint<T = any>(): T | null;

/** The files of the current call. A name is relative to /tmp, or starts with "/tmp/". */
export const files: {
  /** Returns the names of all files, sorted. */
  list(): string[];
  /** Returns a copy of the bytes of a file. */
  read(name: string): Uint8Array;
  /** Returns the content of a file, which must be UTF-8. */
  readText(name: string): string;
  /** Creates or replaces a file. It is kept if the outputs of the call select it. */
  write(name: string, data: string | ArrayBuffer | ArrayBufferView): void;
};

/** Values that outlive a task, such as cursors and counters. */
export interface State {
  /** The values that all tasks of the namespace share. */
  readonly shared: State;
  /** Returns the value of a key, or otherwise, which is null by default. */
  get<T = any>(key: string, otherwise?: T): T;
  has(key: string): boolean;
  /** Sets a key to any value that can be converted to JSON, up to 64 KiB. */
  set(key: string, value: unknown, options?: { ttl?: Duration }): void;
  /** Adds a whole number, 1 by default. A new key starts at 0, and expires after ttl. */
  add(key: string, number?: number, options?: { ttl?: Duration }): void;
  /** Deletes a key, if it exists. */
  delete(key: string): void;
  /** Makes all changes of this attempt take effect now. They stay, even if the attempt fails later. */
  commit(): void;
}
/** Values that all tasks with the same name share. Changes take effect together with the result of the task. */
export const state: State;

/** Reports a change of an asset, which starts the workflows that wait for it. The event stays, even if the task fails later. */
export function emit(asset: string, extra?: unknown): void;

/** Returns the newest 100 events of an asset, oldest first. */
export function assetEvents(asset: string): { number: number; at: string; extra?: any; task_id?: string }[];

/** Returns the value of a secret that the task names in its option secrets. */
export function secret(name: string): string;

/** Returns the value of a variable, or undefined if it does not exist. */
export function variable(name: string): any;

/** Returns a function that works like fetch. Its paths are relative to the connection's URL. */
export function http(connection: string): (path: string | URL, init?: RequestInit) => Promise<Response>;

/** An error with a type, which retry policies and callers see. */
export class TaskError extends Error {
  constructor(message?: string, options?: { type?: string; cause?: unknown });
  type?: string;
}
/** A permanent error: the task is not retried. */
export class Fatal extends TaskError {}
/** Asks for another attempt. */
export class Retry extends TaskError {
  constructor(message?: string, options?: { after?: Duration; type?: string; cause?: unknown });
}
/** Ends the task as skipped, because there is nothing to do. */
export class Skip extends TaskError {}
/** The soft time limit has passed. */
export class SoftTimeout extends TaskError {}
export class InvalidArguments extends TaskError {}
export class InvalidResult extends TaskError {}
export class RunError extends TaskError {}
export class HostError extends TaskError {
  code: number;
}
export class DefinitionError extends TypeError {}

/** A value in a workflow that is known only during a run. Its properties are its parts. */
export interface Value {
  [part: string]: any;
}

/** A condition: a value, or a text in the expression language, which can contain values: `${count.rows} > 0`. */
export type Condition = Value | string | boolean;

export interface StepOptions extends CallOptions {
  triggerRule?:
    | "all_success"
    | "all_failed"
    | "all_done"
    | "all_done_min_one_success"
    | "all_skipped"
    | "one_success"
    | "one_failed"
    | "one_done"
    | "none_failed"
    | "none_failed_min_one_success"
    | "none_skipped";
  /** Declares that the workflow handles a failure of the step, so that it does not fail the run. */
  allowFailure?: boolean;
  setup?: boolean;
  teardownOf?: Step | Step[];
  dependsOnPast?: boolean;
  waitForDownstream?: boolean;
  deadline?: Duration;
  outlets?: string[];
  inlets?: string[];
  description?: string;
}

/** A step of a workflow. As a value, it is the step's result, so that steps that use it run after it. */
export interface Step extends Value {
  named(name: string): Step;
  after(...others: (Step | Group | string | (Step | Group)[])[]): Step;
  when(condition: Condition): Step;
  set(options: StepOptions): Step;
}

export interface Group {
  after(...others: (Step | Group | string | (Step | Group)[])[]): Group;
}

export interface MapOptions {
  maxParallel?: number;
  /** Skips the step if there are no items, as in Airflow. By default, its result is then []. */
  skipIfEmpty?: boolean;
  mode?: "product" | "zip" | "concat";
}

export interface WorkflowOptions {
  description?: string;
  tags?: string[];
  /** A JSON Schema of the run's parameters. */
  params?: object;
  /** A cron expression, or a schedule. */
  schedule?: string | Schedule;
  timezone?: string;
  maxActiveRuns?: number;
  maxActiveTasks?: number;
  pauseAfterFailures?: number;
  timeout?: Duration;
  deadline?: Duration;
  runTtl?: Duration;
  onSuccess?: Task | Canvas | (Task | Canvas)[];
  onFailure?: Task | Canvas | (Task | Canvas)[];
  onDeadline?: Task | Canvas | (Task | Canvas)[];
  runState?: "any_failed" | "leaves";
  failFast?: boolean;
  priorityRule?: "absolute" | "downstream" | "upstream";
  defaults?: StepOptions;
}

export interface Schedule {
  cron?: string;
  every?: Duration;
  timezone?: string;
  assets?: object;
  [option: string]: unknown;
}

/** A workflow. In the function of another workflow, a call adds a step that runs it. */
export interface Workflow {
  (params?: object | Value): Step;
  /** Starts a run of the workflow from a task. */
  delay(params?: object): Result;
  map(items: unknown, options?: MapOptions): Step;
}

export const workflow: {
  (name: string, define: (params: Value) => void): Workflow;
  (name: string, options: WorkflowOptions, define: (params: Value) => void): Workflow;
  /** In a map: the item, and its position from 0. */
  readonly item: Value;
  readonly index: Value;
  /** In a loop: the result of the iteration before, or of this one in until. */
  readonly result: Value;
  readonly run: Value;
  readonly vars: Value;
  external(name: string): Workflow;
  group(name: string, define: () => void): Group;
  group(name: string, options: StepOptions, define: () => void): Group;
  /** Runs the steps of a function only if a condition is true. */
  when(condition: Condition, define: () => void): void;
  /** Declares that steps or groups can run at the same time, and returns them as a list. */
  parallel<T extends Step | Group>(...steps: (T | T[])[]): T[];
  expr(code: string): Value;
  state(step: Step): Value;
  error(step: Step): Value;
  map(call: Canvas, items: unknown, options?: MapOptions): Step;
  loop(call: Canvas, options: { until: Condition; max: number; every?: Duration }): Step;
  branch(condition: Condition, then?: Step | Step[], otherwise?: Step | Step[]): Step;
  choose(choice: Canvas | Condition, ...steps: Step[]): Step;
  shortCircuit(condition: Canvas | Condition, options?: { direct?: boolean }): Step;
  latestOnly(): Step;
  wait(time?: Duration | { until: string | Value }): Step;
  sensor(options: {
    poll?: Canvas;
    run?: string;
    asset?: string;
    before?: Duration;
    node?: string;
    states?: string[];
    every?: Duration;
    timeout?: Duration;
    softFail?: boolean;
  }): Step;
  approve(
    subject: string,
    options?: { form?: object; timeout?: Duration; default?: unknown; assignees?: string[]; softFail?: boolean },
  ): Step;
  signal(name: string, options?: { timeout?: Duration; default?: unknown; softFail?: boolean }): Step;
};

/** Runs a canvas at the ticks of a schedule: schedule("nightly", "0 3 * * *", report.s(1)). */
export function schedule(name: string, when: string | Schedule, canvas: Canvas): void;

/** Builds JSON Schemas. The options are the keywords of JSON Schema. */
export namespace schema {
  /** A JSON Schema for values of type T. Callers can leave out values of type Missing. */
  type Schema<T = any> = { readonly __type?: T };
  type Optional<S> = S & { readonly __optional?: true };
  type WithDefault<S> = S & { readonly __default?: true };
  /** The type of the values that a schema allows, with their defaults. */
  type Infer<S> = S extends { readonly __type?: infer T } ? T : any;
  type Input<S> = S extends { readonly __input?: infer T } ? T : Infer<S>;

  interface Texts {
    title?: string;
    description?: string;
    examples?: unknown[];
  }
  interface StringRules extends Texts {
    minLength?: number;
    maxLength?: number;
    pattern?: string;
    format?: string;
    enum?: string[];
  }
  interface NumberRules extends Texts {
    minimum?: number;
    maximum?: number;
    exclusiveMinimum?: number;
    exclusiveMaximum?: number;
    multipleOf?: number;
    enum?: number[];
  }
  interface ArrayRules extends Texts {
    minItems?: number;
    maxItems?: number;
    uniqueItems?: boolean;
  }

  function string(options: StringRules & { default: string }): WithDefault<Schema<string>>;
  function string(options?: StringRules): Schema<string>;
  function number(options: NumberRules & { default: number }): WithDefault<Schema<number>>;
  function number(options?: NumberRules): Schema<number>;
  function integer(options: NumberRules & { default: number }): WithDefault<Schema<number>>;
  function integer(options?: NumberRules): Schema<number>;
  function boolean(options: Texts & { default: boolean }): WithDefault<Schema<boolean>>;
  function boolean(options?: Texts): Schema<boolean>;
  function any(options?: object): Schema<any>;
  function array<S extends object>(items: S, options?: ArrayRules & { default?: Infer<S>[] }): Schema<Infer<S>[]>;
  function record<S extends object>(values: S, options?: Texts): Schema<Record<string, Infer<S>>>;
  function literal<const T extends (string | number | boolean | null)[]>(...values: T): Schema<T[number]>;
  function union<S extends object[]>(...schemas: S): Schema<Infer<S[number]>>;
  function nullable<S extends object>(schema: S): Schema<Infer<S> | null>;
  function optional<S extends object>(schema: S): Optional<S>;

  type OptionalKeys<P> = { [K in keyof P]: "__optional" extends keyof P[K] ? K : never }[keyof P];
  type DefaultKeys<P> = { [K in keyof P]: "__default" extends keyof P[K] ? K : never }[keyof P];
  type Flat<T> = { [K in keyof T]: T[K] };
  type Output<P> = Flat<
    { [K in Exclude<keyof P, OptionalKeys<P>>]: Infer<P[K]> } & { [K in OptionalKeys<P>]?: Infer<P[K]> }
  >;
  type Given<P> = Flat<
    { [K in Exclude<keyof P, OptionalKeys<P> | DefaultKeys<P>>]: Infer<P[K]> } & {
      [K in OptionalKeys<P> | DefaultKeys<P>]?: Infer<P[K]>;
    }
  >;
  function object<P extends Record<string, object>>(
    properties: P,
    options?: Texts,
  ): Schema<Output<P>> & { readonly __input?: Given<P> };
}
