// Types of the HTTP API. To update this file, run: go test ./api -update

/** Approval waits for a person's answer. */
export interface Approval {
  /** question to the person; can contain expressions */
  subject?: string;
  /** JSON Schema of the answer */
  form?: Record<string, unknown>;
  /** answer to use after a timeout */
  default?: unknown;
  timeout?: Duration;
  /** only these people, and tokens as token:NAME, can answer */
  assignees?: string[];
  soft_fail?: boolean;
}

/** Asset is data that some workflows produce and others wait for, such as a table or a file. */
export interface Asset {
  name: string;
  description?: string;
  /** number of events so far */
  events: number;
  /** time of the newest event */
  last_at?: Time;
  /** `made_by` and `read_by` list workflow steps, as "WORKFLOW.STEP", that name the asset as an outlet or inlet. `schedules` lists the schedules that its events trigger. */
  made_by?: string[];
  read_by?: string[];
  schedules?: string[];
  /** `newest` contains the newest events, latest first. Lists omit it. */
  newest?: AssetEvent[];
}

/** AssetEvent is one change of an asset. */
export interface AssetEvent {
  /** counted from 1 */
  number: number;
  at: Time;
  /** task of the step that produced the event */
  task_id?: string;
  /** data that the sender attached */
  extra?: unknown;
}

export interface AssetList {
  items: Asset[];
  next_cursor?: string;
}

/** AssetRule defines which asset events trigger a run: those of one asset, or of all or any of its parts. In JSON, an asset is its name, and a plain list means `all`. */
export type AssetRule = string | AssetRule[] | { all: AssetRule[] } | { any: AssetRule[] };

/** AssetSettings is the body of PUT /v1/assets/{name}. */
export interface AssetSettings {
  description?: string;
}

/** Attempt is one finished attempt. */
export interface Attempt {
  number: number;
  worker?: string;
  started_at?: Time;
  finished_at?: Time;
  error?: Error;
  usage?: Usage;
  log_bytes?: number;
  /** `progress` is the last progress that the attempt reported, if it was at most 4 KiB. */
  progress?: unknown;
}

/** AuditRecord is an entry of the audit log with its place in the chain. */
export interface AuditRecord {
  /** without gaps, from 0 */
  number: number;
  /** `hash` is the SHA-256 of the previous record's hash (32 bytes) and the text of this entry. */
  hash: string;
  /** `entry` is an AuditEntry. Its text must not be changed, because the hash covers it. */
  entry: unknown;
}

export interface AuditRecordList {
  items: AuditRecord[];
  next_cursor?: string;
}

/** Backfill is a set of runs of a workflow for past ticks. */
export interface Backfill {
  /** empty in the response to a dry run */
  id: string;
  workflow: string;
  /** `state` is "running" or "cancelled". Once all runs have ended, it is "success", or "failed" if a run has failed or was refused. A dry run has no state. */
  state?: "running" | "success" | "failed" | "cancelled";
  /** starts no more runs */
  paused?: boolean;
  start: Time;
  end: Time;
  reprocess: string;
  order: string;
  max_active_runs: number;
  /** ticks between start and end */
  ticks: number;
  /** ticks that already had a run */
  skipped: number;
  /** `refused` counts runs that could not start. `error` is the reason for the last one. */
  refused?: number;
  error?: string;
  /** `runs` counts the started and queued runs by state. */
  runs: BackfillRuns;
  created_at: Time;
  /** `logical_dates` lists the ticks that would get a run, at most 1,000 of them. Only the response to a dry run contains it. */
  logical_dates?: Time[];
}

export interface BackfillList {
  items: Backfill[];
  next_cursor?: string;
}

/** BackfillRuns counts runs by state. */
export interface BackfillRuns {
  queued: number;
  running: number;
  success: number;
  failed: number;
  cancelled: number;
}

/** BackfillStart is the body of POST /v1/workflows/{name}/backfill. It selects ticks of the workflow's schedule. */
export interface BackfillStart {
  /** inclusive, like end */
  start: Time;
  end: Time;
  /** `reprocess` selects which ticks that already had a run get another one: "none", "failed", or "completed" for all whose last run has ended. */
  reprocess?: "none" | "failed" | "completed";
  /** "forward", or "backward" to start with the latest tick */
  order?: "forward" | "backward";
  /** `max_active_runs` limits how many runs of the backfill run concurrently. The default is 10. The workflow's own limit applies too. */
  max_active_runs?: number;
  /** parameters of each run */
  params?: Record<string, unknown>;
  labels?: Record<string, string>;
  /** list the ticks without starting runs */
  dry_run?: boolean;
  idempotency_key?: string;
}

/** Backup describes a backup of a cluster. */
export interface Backup {
  created_at: Time;
  /** id of the server that wrote it */
  node: string;
  /** of its windrowd binary */
  version?: string;
  /** `state_machine_version` is the version that the cluster ran. Older versions of windrowd cannot restore the backup. */
  state_machine_version: number;
  /** `secrets_keys` lists the ids of the keys that encrypt its secrets. The keys themselves are never in a backup. */
  secrets_keys?: string[];
  /** `size` is the approximate size in bytes before compression. */
  size?: number;
  /** `missing_blobs` lists referenced blobs that no server had any more. */
  missing_blobs?: string[];
}

/** Batch is the response to POST /v1/tasks/batch. The ids have the order of the calls. */
export interface Batch {
  ids: string[];
}

/** Blob is the response to PUT /v1/blobs/{digest}. */
export interface Blob {
  digest: string;
  size: number;
}

/** Branch skips the direct downstream steps that it does not choose. An expression chooses them, or the result of a call, whose fields are part of this object. The value is the name of a step, a list of names, or null. */
export interface Branch {
  choose?: string;
  /** "MODULE.TASK" */
  task?: string;
  /** positional arguments */
  args?: unknown[];
  /** keyword arguments */
  kwargs?: Record<string, unknown>;
  /** any JSON value, including null, instead of `args` and `kwargs` */
  input?: unknown;
  /** `argv` lists the arguments for a command after its own name, such as ["--width", "80"]. They can have 32 KiB in total. An empty list overrides the module's default. In workflows, they can contain expressions. */
  argv?: string[];
  /** `files` are the files that the task finds in /tmp, as names with the digests of blobs. A command also receives the one named "stdin" as its stdin. */
  files?: Record<string, string>;
  /** `outputs` lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing. */
  outputs?: string[];
  /** `env` lists the environment variables of a command. They can have 32 KiB in total. */
  env?: Record<string, string>;
  /** `exit_codes` lists the exit codes with which a command succeeds. */
  exit_codes?: number[];
  /** `queue` is the queue in which the task waits. */
  queue?: string;
  /** `priority` is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute. */
  priority?: number;
  /** `countdown` is the delay before the task starts, such as 30s. */
  countdown?: Duration;
  /** `eta` is the earliest start, such as 2026-01-31T09:30:00Z. It cannot be combined with `countdown`. */
  eta?: Time;
  /** `expires` is the latest start. After it, the task is revoked with the error type "expired". */
  expires?: Expires;
  /** `timeout` is the time limit of one attempt. The value "max" means the longest one that the cluster allows. */
  timeout?: Duration;
  /** `soft_timeout` is the time after which an attempt is asked to finish. It must be less than `timeout`. */
  soft_timeout?: Duration;
  /** `cpu_timeout` is the CPU time limit of one attempt. Time spent waiting does not count. */
  cpu_timeout?: Duration;
  /** `total_timeout` is the time limit of the whole task, including its waits and retries. It counts from the time at which the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout. */
  total_timeout?: Duration;
  /** `memory` is the memory limit of one attempt; Python tasks get 512MiB unless you set it. */
  memory?: Size;
  /** `retry` is the number of retries, or a policy that says when a failed attempt is repeated. */
  retry?: Retry;
  /** `ack` is the moment to acknowledge the task; "early" runs it at most once. If the worker of such a task is lost, the task fails with the error type "worker_lost". */
  ack?: "late" | "early";
  /** `max_deliveries` is the number of lost workers or sandboxes after which the task becomes a dead letter. */
  max_deliveries?: number;
  /** `id` is an id of your choice for the task, with up to 255 printable ASCII characters and without "/". All requests accept it instead of the task's own id. */
  id?: string;
  /** `idempotency_key` makes the call safe to repeat: for 24 hours, the same key returns the same task. The header Idempotency-Key overrides it. */
  idempotency_key?: string;
  /** `unique_key` rejects the call while an unfinished task has the same key. */
  unique_key?: string;
  /** `concurrency_key` limits how many tasks with the same key run concurrently. A string is a key with a limit of 1. */
  concurrency_key?: ConcurrencyKey;
  /** `fairness_key` is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does not delay the others. */
  fairness_key?: string;
  /** `debounce` delays the call, and lets a newer call with the same key replace it. */
  debounce?: Debounce;
  /** `throttle` accepts one call with the same key per interval. */
  throttle?: Throttle;
  /** `rate_limit` limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in the newest call applies. */
  rate_limit?: Rate;
  /** `pool` is the pool whose slots the task uses while it runs. */
  pool?: string;
  /** `pool_slots` is the number of pool slots that the task uses. */
  pool_slots?: number;
  /** `link` lists the callbacks that run with the task's result. */
  link?: Canvas[];
  /** `link_error` lists the callbacks that run with the task's error. */
  link_error?: Canvas[];
  /** `ignore_result` stores the task's state but not its result. */
  ignore_result?: boolean;
  /** `result_ttl` is the time for which the finished task is kept. By default, failed tasks are kept for a year. */
  result_ttl?: Duration;
  /** `immutable` keeps a call in a canvas from receiving the previous result. */
  immutable?: boolean;
  /** `version` is the version of the module, instead of the newest. It is fixed when you submit the task. */
  version?: number;
  /** `labels` are your own names and values, by which you can list and revoke tasks. */
  labels?: Record<string, string>;
  /** `headers` are your own values, which are stored with the task. */
  headers?: Record<string, unknown>;
  /** `shadow` is the name that lists and events show instead of the task's name. */
  shadow?: string;
  /** `redact` lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN. */
  redact?: string[];
  /** `expected` lists the error types to mark as expected. Such an error has "expected": true, so that you can leave it out of alerts. */
  expected?: string[];
  /** `stdin` is the form in which a command receives `input`: "raw" passes a string as plain text, and "base64" passes the decoded bytes. */
  stdin?: "json" | "raw" | "base64";
  /** `output` is the form in which a command's stdout becomes the result. With "auto", it is JSON if it is valid JSON, and otherwise text; broken JSON is an error. With "file", the result is null, and stdout can have any bytes. */
  output?: "auto" | "json" | "text" | "base64" | "file";
}

/** Call submits one task. Only `task` is required. An option that is missing, null or an empty string is unset, so its default applies. False, 0 and an empty list are values, and override a default. */
export interface Call {
  /** "MODULE.TASK" */
  task: string;
  /** positional arguments */
  args?: unknown[];
  /** keyword arguments */
  kwargs?: Record<string, unknown>;
  /** any JSON value, including null, instead of `args` and `kwargs` */
  input?: unknown;
  /** `argv` lists the arguments for a command after its own name, such as ["--width", "80"]. They can have 32 KiB in total. An empty list overrides the module's default. In workflows, they can contain expressions. */
  argv?: string[];
  /** `files` are the files that the task finds in /tmp, as names with the digests of blobs. A command also receives the one named "stdin" as its stdin. */
  files?: Record<string, string>;
  /** `outputs` lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing. */
  outputs?: string[];
  /** `env` lists the environment variables of a command. They can have 32 KiB in total. */
  env?: Record<string, string>;
  /** `exit_codes` lists the exit codes with which a command succeeds. */
  exit_codes?: number[];
  /** `queue` is the queue in which the task waits. */
  queue?: string;
  /** `priority` is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute. */
  priority?: number;
  /** `countdown` is the delay before the task starts, such as 30s. */
  countdown?: Duration;
  /** `eta` is the earliest start, such as 2026-01-31T09:30:00Z. It cannot be combined with `countdown`. */
  eta?: Time;
  /** `expires` is the latest start. After it, the task is revoked with the error type "expired". */
  expires?: Expires;
  /** `timeout` is the time limit of one attempt. The value "max" means the longest one that the cluster allows. */
  timeout?: Duration;
  /** `soft_timeout` is the time after which an attempt is asked to finish. It must be less than `timeout`. */
  soft_timeout?: Duration;
  /** `cpu_timeout` is the CPU time limit of one attempt. Time spent waiting does not count. */
  cpu_timeout?: Duration;
  /** `total_timeout` is the time limit of the whole task, including its waits and retries. It counts from the time at which the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout. */
  total_timeout?: Duration;
  /** `memory` is the memory limit of one attempt; Python tasks get 512MiB unless you set it. */
  memory?: Size;
  /** `retry` is the number of retries, or a policy that says when a failed attempt is repeated. */
  retry?: Retry;
  /** `ack` is the moment to acknowledge the task; "early" runs it at most once. If the worker of such a task is lost, the task fails with the error type "worker_lost". */
  ack?: "late" | "early";
  /** `max_deliveries` is the number of lost workers or sandboxes after which the task becomes a dead letter. */
  max_deliveries?: number;
  /** `id` is an id of your choice for the task, with up to 255 printable ASCII characters and without "/". All requests accept it instead of the task's own id. */
  id?: string;
  /** `idempotency_key` makes the call safe to repeat: for 24 hours, the same key returns the same task. The header Idempotency-Key overrides it. */
  idempotency_key?: string;
  /** `unique_key` rejects the call while an unfinished task has the same key. */
  unique_key?: string;
  /** `concurrency_key` limits how many tasks with the same key run concurrently. A string is a key with a limit of 1. */
  concurrency_key?: ConcurrencyKey;
  /** `fairness_key` is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does not delay the others. */
  fairness_key?: string;
  /** `debounce` delays the call, and lets a newer call with the same key replace it. */
  debounce?: Debounce;
  /** `throttle` accepts one call with the same key per interval. */
  throttle?: Throttle;
  /** `rate_limit` limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in the newest call applies. */
  rate_limit?: Rate;
  /** `pool` is the pool whose slots the task uses while it runs. */
  pool?: string;
  /** `pool_slots` is the number of pool slots that the task uses. */
  pool_slots?: number;
  /** `link` lists the callbacks that run with the task's result. */
  link?: Canvas[];
  /** `link_error` lists the callbacks that run with the task's error. */
  link_error?: Canvas[];
  /** `ignore_result` stores the task's state but not its result. */
  ignore_result?: boolean;
  /** `result_ttl` is the time for which the finished task is kept. By default, failed tasks are kept for a year. */
  result_ttl?: Duration;
  /** `immutable` keeps a call in a canvas from receiving the previous result. */
  immutable?: boolean;
  /** `version` is the version of the module, instead of the newest. It is fixed when you submit the task. */
  version?: number;
  /** `labels` are your own names and values, by which you can list and revoke tasks. */
  labels?: Record<string, string>;
  /** `headers` are your own values, which are stored with the task. */
  headers?: Record<string, unknown>;
  /** `shadow` is the name that lists and events show instead of the task's name. */
  shadow?: string;
  /** `redact` lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN. */
  redact?: string[];
  /** `expected` lists the error types to mark as expected. Such an error has "expected": true, so that you can leave it out of alerts. */
  expected?: string[];
  /** `stdin` is the form in which a command receives `input`: "raw" passes a string as plain text, and "base64" passes the decoded bytes. */
  stdin?: "json" | "raw" | "base64";
  /** `output` is the form in which a command's stdout becomes the result. With "auto", it is JSON if it is valid JSON, and otherwise text; broken JSON is an error. With "file", the result is null, and stdout can have any bytes. */
  output?: "auto" | "json" | "text" | "base64" | "file";
}

/** Canvas combines tasks, as in Celery. It is a signature if Call is set, otherwise one of Chain, Group, Chord, Map, Starmap and Chunks. Link, LinkError and Labels apply to the whole canvas; a signature has them in its Call. */
export type Canvas = Call | { chain: Canvas[]; link?: Canvas[]; link_error?: Canvas[]; labels?: Record<string, string> } | { group: Canvas[]; link?: Canvas[]; link_error?: Canvas[]; labels?: Record<string, string> } | { chord: { header: Canvas[]; body: Canvas }; link?: Canvas[]; link_error?: Canvas[]; labels?: Record<string, string> } | { map: { task: Call; items: unknown[] }; link?: Canvas[]; link_error?: Canvas[]; labels?: Record<string, string> } | { starmap: { task: Call; items: unknown[][] }; link?: Canvas[]; link_error?: Canvas[]; labels?: Record<string, string> } | { chunks: { task: Call; items: unknown[][]; size: number }; link?: Canvas[]; link_error?: Canvas[]; labels?: Record<string, string> };

/** ChildWorkflow runs another workflow. */
export interface ChildWorkflow {
  name: string;
  /** can contain expressions */
  params?: unknown;
  /** 0 means the newest version at the start of the child run */
  version?: number;
}

/** Clear selects which steps of a run to clear, in addition to the step in the path. */
export interface Clear {
  upstream?: boolean;
  /** the default is true */
  downstream?: boolean;
  /** `failed_only` clears only steps without success, and only such items of a map. */
  failed_only?: boolean;
  /** `items` clears single items of a map, by index from 0. The other items keep their results. */
  items?: number[];
  /** `all_items` repeats all items of a map that failed. By default, only items without success run again. */
  all_items?: boolean;
  /** `past` and `future` also clear the steps in earlier and later runs of the workflow, by logical date. */
  past?: boolean;
  future?: boolean;
  /** list the steps without clearing them */
  dry_run?: boolean;
  /** `version` is the version of the workflow's module with which the run continues. The default is the current one. */
  version?: number;
}

/** Cleared is the response to a Clear or a Mark. */
export interface Cleared {
  id: string;
  /** state of the run */
  state: "queued" | "running" | "success" | "failed" | "cancelled";
  /** steps that were cleared or marked, in the order of the graph */
  nodes: string[];
  /** `runs` lists the other runs in which steps were cleared or marked, by logical date. */
  runs?: string[];
  /** `items` counts, by step, the tasks of maps that run again if their lists are unchanged. */
  items?: Record<string, number>;
  /** `module` and `version` name the code with which the run continues after a clear, if the workflow belongs to a module. All other modules have their current versions. */
  module?: string;
  version?: number;
}

/** Cluster lists the nodes of the cluster and its leader. */
export interface Cluster {
  /** id of a node; empty while there is no leader */
  leader: string;
  term: number;
  /** last log index that the responding node has applied */
  index: number;
  /** id of the responding node */
  node: string;
  nodes: Node[];
  /** `state_machine_version` is the version that the cluster runs. The leader raises it once all servers support a newer one. */
  state_machine_version?: number;
  /** `isolated_entries` lists log entries with a part that made the state machine panic and was skipped, oldest first. Please report them. */
  isolated_entries?: IsolatedEntry[];
}

/** Commit is a commit in the repository of a module's source code. */
export interface Commit {
  id: string;
  author?: string;
  /** the first line of its message */
  subject?: string;
  /** the upload had changes that were not committed */
  modified?: boolean;
}

/** ConcurrencyKey allows at most `limit` tasks with the same key to run concurrently. In JSON, a string is a key with a limit of 1. */
export type ConcurrencyKey = string | { key: string; limit?: number };

/** Connection is a connection, as GET /v1/connections/{name} returns it. "***" replaces each secret. */
export interface Connection {
  name: string;
  type: string;
  description?: string;
  base_url?: string;
  host?: string;
  port?: number;
  schema?: string;
  login?: string;
  password?: string;
  token?: string;
  headers?: Record<string, string>;
  extra?: Record<string, unknown>;
  modules?: string[];
  version: number;
  updated_at?: Time;
}

export interface ConnectionList {
  items: Connection[];
  next_cursor?: string;
}

/** ConnectionSettings is the body of PUT /v1/connections/{name}: the address and credentials of an external system. Responses never contain its secrets. Texts can refer to a secret as ${secrets.NAME}. */
export interface ConnectionSettings {
  /** `uri` contains the address and the credentials as one URL, such as postgresql://user:password@db.example.com:5432/shop?sslmode=require, also in the forms that Airflow and SQLAlchemy use. Other fields take precedence. */
  uri?: string;
  /** `type` is the type of the external system, such as postgres. The default is http. Connections of unknown types are stored, but tasks cannot use them. */
  type?: string;
  description?: string;
  /** `base_url` is the start of the URL of every request through an http connection. The default is made of schema, host and port. */
  base_url?: string;
  host?: string;
  port?: number;
  /** http or https for type http, otherwise the name of a database */
  schema?: string;
  login?: string;
  /** `password` belongs to `login`. If it is omitted, the connection keeps its password; "" removes it. */
  password?: string;
  /** `token` is sent as "Authorization: Bearer TOKEN". If it is omitted, the connection keeps its token; "" removes it. */
  token?: string;
  /** `headers` are added to every request. If they are omitted, the connection keeps its headers; {} removes them. */
  headers?: Record<string, string>;
  /** `extra` contains any other settings, such as tls, ca, pool_size, region and endpoint_url. Texts in it are stored as secrets, except a few such as region. */
  extra?: Record<string, unknown>;
  /** `modules` lists the modules that can use the connection. If it is empty, all modules of the namespace can, if a task declares the connection as a capability. */
  modules?: string[];
}

/** ConnectionTest is the result of a test, which connects to the external system and logs in. */
export interface ConnectionTest {
  ok: boolean;
  /** why the test failed, and what to do */
  error?: string;
  took_ms: number;
  /** `worker` is the node that has run the test. It is empty if none has. */
  worker?: string;
  /** `server_version` is the version that the external system reports, if it does. */
  server_version?: string;
  /** whether the connection was encrypted */
  tls: boolean;
  /** `warnings` lists what tasks can do with the login, although they should not. Only the external system can prevent it. */
  warnings?: Finding[];
}

/** Debounce delays a call by `wait`. A newer call with the same key replaces it and restarts the delay, up to `max_wait` after the first call. */
export interface Debounce {
  /** `key` replaces a waiting call that has the same key. */
  key: string;
  /** `wait` is the time to wait for a newer call with the debounce key. */
  wait: Duration;
  /** `max_wait` is the longest time to wait after the first call with the debounce key. */
  max_wait?: Duration;
}

/** DeleteRuns is the body of POST /v1/runs/delete. It selects finished runs to delete. At least one of `workflow` and `until` is required. */
export interface DeleteRuns {
  workflow?: string;
  /** the default is all states of finished runs */
  states?: string[];
  /** only runs created before this time */
  until?: Time;
  /** the default and maximum is 10,000 */
  limit?: number;
}

/** DeleteTasks is the body of POST /v1/tasks/delete. It selects finished tasks to delete. At least one of `labels`, `queue`, `task` and `until` is required. */
export interface DeleteTasks {
  /** labels that a task must all have */
  labels?: Record<string, string>;
  queue?: string;
  /** "MODULE.TASK", or "MODULE" for all tasks of a module */
  task?: string;
  /** the default is all states of finished tasks */
  states?: string[];
  /** only tasks created before this time */
  until?: Time;
  /** the default and maximum is 10,000 */
  limit?: number;
}

/** Deleted is the response to a DeleteTasks or DeleteRuns. `more` reports that further tasks or runs match. */
export interface Deleted {
  deleted: number;
  more: boolean;
}

/** DeviceSignIn says how a person signs in on another device. */
export interface DeviceSignIn {
  /** `url` is the page on which the person enters `user_code`. `full_url` contains the code already; not all providers have it. */
  url: string;
  full_url?: string;
  user_code: string;
  /** `device_code` is for POST /v1/signin. */
  device_code: string;
  /** `interval` is the time between requests that ask for the result. */
  interval: Duration;
}

/** Diagnosis lists what is wrong with the nodes of a cluster. */
export interface Diagnosis {
  /** ids of the nodes that were examined */
  nodes: string[];
  /** errors first */
  findings: Finding[];
}

/** Dismiss is the body of POST /v1/tasks/dismiss. It needs either `ids` or `cause`. */
export interface Dismiss {
  /** of failed tasks, at most 10,000 */
  ids?: string[];
  /** from GET /v1/overview */
  cause?: string;
  /** `last_at` omits the failures of the cause after this time, which the person has not seen. */
  last_at?: Time;
}

/** Dismissed is the response to POST /v1/tasks/dismiss. */
export interface Dismissed {
  dismissed: number;
  /** other failures can match: repeat the request */
  more: boolean;
}

/** Duration is a length of time of at least 0. In JSON it is a string such as "250ms", "30s", "1h30m" or "7d", or a number of seconds. */
export type Duration = string | number;

/** DynamicMap creates a task or a child run for each item of a list that is known only during the run. */
export interface DynamicMap {
  /** `over` is a list, or an expression that returns one. In the modes product, zip and concat, it is a list or an object of lists. */
  over: unknown;
  /** its expressions can use item and index */
  do: MapBody;
  mode?: "expand" | "product" | "zip" | "concat";
  /** maximum number of concurrent items; the default is no limit */
  max_parallel?: number;
  /** `skip_if_empty` skips the step if `over` is empty or null, as in Airflow. By default, its result is then []. */
  skip_if_empty?: boolean;
}

/** Error describes why a task or an attempt failed. */
export interface Error {
  type: string;
  /** for people; its wording can change */
  message: string;
  /** `reason` is a stable code for the exact cause, such as "replacement_failed". Only errors that the cluster itself finds can have one. */
  reason?: string;
  /** `details` is an object with the values that belong to the reason. If a component's function has returned an err, "value" has it. */
  details?: unknown;
  exit_code?: number;
  trace?: string;
  /** `expected` reports whether the call lists the error type as expected. */
  expected?: boolean;
}

/** Event is one committed transition, as the data of a server-sent event. The name of the server-sent event is `type`, and its id is `id`, which is the same on all nodes. */
export interface Event {
  /** position in the stream, INDEX-N; it only increases */
  id: string;
  /** "task.pending", "task.success", "run.failed" … */
  type: string;
  /** when the transition was committed, by the cluster's clock */
  time: Time;
  /** namespace of the task, run or schedule */
  namespace: string;
  /** id of the task */
  task_id?: string;
  /** "MODULE.TASK" */
  task?: string;
  /** display name that replaces the task's name */
  shadow?: string;
  /** queue of the task */
  queue?: string;
  /** id of the run, or of the run that the task belongs to */
  run_id?: string;
  /** kind of the run: "chain", "group" … */
  kind?: string;
  /** name of the schedule */
  schedule?: string;
  /** new state of the task or run */
  state?: "pending" | "received" | "started" | "retry" | "success" | "failure" | "revoked" | "skipped" | "upstream_failed" | "deferred" | "removed" | "running" | "failed" | "cancelled";
  /** number of attempts so far, with the current one */
  attempt?: number;
  /** error type */
  error?: string;
  /** question of an approval, up to 500 bytes */
  subject?: string;
}

/** Expires defines when a task that has not started expires, as Celery's expires: a duration after its submission, or a time. Exactly one field is set. */
export type Expires = string | number;

/** FailureGroup contains the failed tasks that have the same cause. A failure is open until it is retried, dismissed or deleted. `workflow` runs that have exceeded their timeout form groups without `task` and `task_id`. */
export interface FailureGroup {
  /** `cause` identifies the group: the same task and error type, and a message that differs only in numbers and ids. POST /v1/tasks/retry and GET /v1/tasks accept it. */
  cause: string;
  task: string;
  /** of the newest task */
  error: Error | null;
  count: number;
  /** tasks that nobody has retried or dismissed */
  retryable: number;
  first_at: Time;
  last_at: Time;
  /** the newest task */
  task_id: string;
  /** `workflow`, `node` and `run_id` describe the newest task, if it belongs to a run. */
  workflow?: string;
  node?: string;
  run_id?: string;
  /** of that run */
  logical_date?: Time;
  /** of the workflow's schedule; the default is UTC */
  timezone?: string;
}

/** File is an output of a task. */
export interface File {
  /** path below /tmp */
  name: string;
  /** in bytes */
  size: number;
  /** with which another call can name the file */
  digest: string;
}

/** Finding is a problem of a node or of the whole cluster. */
export interface Finding {
  /** "error" if something fails or data is at risk, else "warning" */
  severity: string;
  /** empty for the whole cluster */
  node?: string;
  /** `about` is "backup", "certificate", "clock", "cluster", "connection", "disk", "limits", "sandbox", "secrets", "security" or "version". */
  about: string;
  text: string;
  fix: string;
}

/** GivenRole is a role in some namespaces. */
export interface GivenRole {
  role: string;
  /** `namespaces` are those in which the role applies; ["*"] means all. */
  namespaces: string[];
}

/** Identity is the sender of a request. */
export interface Identity {
  /** `name` is that of the token or the person. It is empty if the cluster requires no token. */
  name?: string;
  /** `person` means that somebody has signed in, so the name is verified. */
  person?: boolean;
  roles: GivenRole[];
  expires_at?: Time;
}

/** ImportError says why a file of a DAG folder, or one of its workflows, was not stored. */
export interface ImportError {
  /** such as "dags/sales.py" */
  file: string;
  /** from 1 */
  line?: number;
  /** `workflow` is set if only this workflow or schedule of the file is broken. */
  workflow?: string;
  message: string;
  trace?: string;
  /** `kept` lists the workflows and schedules that continue with their last good version. */
  kept?: string[];
}

/** IsolatedEntry is a log entry with a part that made the state machine panic. All servers skip that part. */
export interface IsolatedEntry {
  index: number;
  at: Time;
  /** `panic` is the message of the panic. It is empty if the panic did not happen on the responding node. */
  panic?: string;
  /** `file` is the path of that node's copy of the entry, for a bug report. */
  file?: string;
}

/** Join is the body of POST /v1/cluster/join. */
export interface Join {
  id: string;
  http_addr?: string;
  raft_addr: string;
  role?: "all" | "server" | "worker";
  version?: string;
}

/** Loop repeats a call until an expression is true. */
export interface Loop {
  /** its expressions can use the last result and index */
  do: Call;
  /** expression that can use result and index */
  until: string;
  /** maximum number of iterations */
  max: number;
  every?: Duration;
}

/** MapBody is what a map runs for each item: a call or a workflow. */
export interface MapBody {
  /** "MODULE.TASK" */
  task?: string;
  /** positional arguments */
  args?: unknown[];
  /** keyword arguments */
  kwargs?: Record<string, unknown>;
  /** any JSON value, including null, instead of `args` and `kwargs` */
  input?: unknown;
  /** `argv` lists the arguments for a command after its own name, such as ["--width", "80"]. They can have 32 KiB in total. An empty list overrides the module's default. In workflows, they can contain expressions. */
  argv?: string[];
  /** `files` are the files that the task finds in /tmp, as names with the digests of blobs. A command also receives the one named "stdin" as its stdin. */
  files?: Record<string, string>;
  /** `outputs` lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing. */
  outputs?: string[];
  /** `env` lists the environment variables of a command. They can have 32 KiB in total. */
  env?: Record<string, string>;
  /** `exit_codes` lists the exit codes with which a command succeeds. */
  exit_codes?: number[];
  /** `queue` is the queue in which the task waits. */
  queue?: string;
  /** `priority` is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute. */
  priority?: number;
  /** `countdown` is the delay before the task starts, such as 30s. */
  countdown?: Duration;
  /** `eta` is the earliest start, such as 2026-01-31T09:30:00Z. It cannot be combined with `countdown`. */
  eta?: Time;
  /** `expires` is the latest start. After it, the task is revoked with the error type "expired". */
  expires?: Expires;
  /** `timeout` is the time limit of one attempt. The value "max" means the longest one that the cluster allows. */
  timeout?: Duration;
  /** `soft_timeout` is the time after which an attempt is asked to finish. It must be less than `timeout`. */
  soft_timeout?: Duration;
  /** `cpu_timeout` is the CPU time limit of one attempt. Time spent waiting does not count. */
  cpu_timeout?: Duration;
  /** `total_timeout` is the time limit of the whole task, including its waits and retries. It counts from the time at which the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout. */
  total_timeout?: Duration;
  /** `memory` is the memory limit of one attempt; Python tasks get 512MiB unless you set it. */
  memory?: Size;
  /** `retry` is the number of retries, or a policy that says when a failed attempt is repeated. */
  retry?: Retry;
  /** `ack` is the moment to acknowledge the task; "early" runs it at most once. If the worker of such a task is lost, the task fails with the error type "worker_lost". */
  ack?: "late" | "early";
  /** `max_deliveries` is the number of lost workers or sandboxes after which the task becomes a dead letter. */
  max_deliveries?: number;
  /** `id` is an id of your choice for the task, with up to 255 printable ASCII characters and without "/". All requests accept it instead of the task's own id. */
  id?: string;
  /** `idempotency_key` makes the call safe to repeat: for 24 hours, the same key returns the same task. The header Idempotency-Key overrides it. */
  idempotency_key?: string;
  /** `unique_key` rejects the call while an unfinished task has the same key. */
  unique_key?: string;
  /** `concurrency_key` limits how many tasks with the same key run concurrently. A string is a key with a limit of 1. */
  concurrency_key?: ConcurrencyKey;
  /** `fairness_key` is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does not delay the others. */
  fairness_key?: string;
  /** `debounce` delays the call, and lets a newer call with the same key replace it. */
  debounce?: Debounce;
  /** `throttle` accepts one call with the same key per interval. */
  throttle?: Throttle;
  /** `rate_limit` limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in the newest call applies. */
  rate_limit?: Rate;
  /** `pool` is the pool whose slots the task uses while it runs. */
  pool?: string;
  /** `pool_slots` is the number of pool slots that the task uses. */
  pool_slots?: number;
  /** `link` lists the callbacks that run with the task's result. */
  link?: Canvas[];
  /** `link_error` lists the callbacks that run with the task's error. */
  link_error?: Canvas[];
  /** `ignore_result` stores the task's state but not its result. */
  ignore_result?: boolean;
  /** `result_ttl` is the time for which the finished task is kept. By default, failed tasks are kept for a year. */
  result_ttl?: Duration;
  /** `immutable` keeps a call in a canvas from receiving the previous result. */
  immutable?: boolean;
  /** `version` is the version of the module, instead of the newest. It is fixed when you submit the task. */
  version?: number;
  /** `labels` are your own names and values, by which you can list and revoke tasks. */
  labels?: Record<string, string>;
  /** `headers` are your own values, which are stored with the task. */
  headers?: Record<string, unknown>;
  /** `shadow` is the name that lists and events show instead of the task's name. */
  shadow?: string;
  /** `redact` lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN. */
  redact?: string[];
  /** `expected` lists the error types to mark as expected. Such an error has "expected": true, so that you can leave it out of alerts. */
  expected?: string[];
  /** `stdin` is the form in which a command receives `input`: "raw" passes a string as plain text, and "base64" passes the decoded bytes. */
  stdin?: "json" | "raw" | "base64";
  /** `output` is the form in which a command's stdout becomes the result. With "auto", it is JSON if it is valid JSON, and otherwise text; broken JSON is an error. With "file", the result is null, and stdout can have any bytes. */
  output?: "auto" | "json" | "text" | "base64" | "file";
  workflow?: ChildWorkflow;
}

/** MapItem is an item of a map. */
export interface MapItem {
  /** from 0 */
  index: number;
  /** as in lists of tasks */
  task: Task;
}

/** MapItems contains the items of a map, including those that it has kept in a repair. */
export interface MapItems {
  total: number;
  succeeded: number;
  failed: number;
  /** `first` lists up to 100 items: failed ones first, successful ones last. */
  first: MapItem[];
}

/** Mark overrides the state of a step. */
export interface Mark {
  /** "success", "failure" or "skipped" */
  state: "success" | "failure" | "skipped";
}

/** Module is one version of an uploaded module. */
export interface Module {
  name: string;
  version: number;
  /** "sha256:…", of its bytes without the parts */
  digest: string;
  /** in bytes, with the parts */
  size: number;
  /** "command", "reactor" or "script" */
  kind: "command" | "reactor" | "script";
  tasks: ModuleTask[];
  workflows: ModuleWorkflow[];
  schedules?: ModuleWorkflow[];
  /** `component` is set for a WebAssembly component. */
  component?: boolean;
  /** `warnings` lists lines of the code that behave differently in a sandbox, such as "job.py:12: …". */
  warnings?: string[];
  /** `import_errors` lists the files of a DAG folder that are broken. The module contains the workflows of all other files. */
  import_errors?: ImportError[];
  /** `import` says what the files of a DAG folder have read at the upload. Lists of modules omit it. */
  import?: ModuleImport;
  created_at?: Time;
  /** `pushed_by` is the person or the token that has created this version, if the node knows it. */
  pushed_by?: string;
  /** `commit` is the state of the source code, as the upload has reported it. */
  commit?: Commit;
  /** `rollback_of` is set if a rollback has created this version. It is the version that first had this code. */
  rollback_of?: number;
  /** `language` is the language of a script module, such as "python". For others, `language` and `toolchain` come from the module's producers section. */
  language?: string;
  toolchain?: string;
  /** proposals beyond Wasm 1.0 that the module uses */
  features?: string[];
  /** such as "wasi_snapshot_preview1.fd_write" */
  imports?: string[];
  memory_min?: Size;
  memory_max?: Size;
  /** `env` contains the environment variables of a script module that refer to secrets or variables, with the references instead of the values. */
  env?: Record<string, string>;
  /** `network` lists the public hosts that all tasks of the module ask for. */
  network?: string[];
  /** `optional_hosts` lists the hosts that the module's tasks can do without. Trying one without a connection is an ordinary error, and does not fail the attempt. */
  optional_hosts?: string[];
  /** `sdk` is the digest of the Python or JavaScript `sdk` that a script module runs with. A version keeps the `sdk` that has accepted it, also after an upgrade of the cluster. Uploading the module again gives it the current one. */
  sdk?: string;
  /** `parts` lists the installed packages at the end of a source archive. The cluster stores each one once. Lists of modules omit it. */
  parts?: Blob[];
  /** `in_use_by` counts the references of unfinished tasks and runs to this version. A run can have several. */
  in_use_by?: number;
  /** `stopped` reports whether the module is stopped, so that none of its tasks run. Lists omit it. */
  stopped?: boolean;
  /** `versions` lists the existing versions in ascending order. Lists of modules omit it. */
  versions?: number[];
  /** `history` describes this version and those before it, newest first, at most 20. Lists of modules omit it. */
  history?: ModuleVersion[];
  /** `changes` compares an upload or a rollback with the version before. Only their responses contain it. */
  changes?: ModuleChange[];
}

/** ModuleChange is one effect of an upload. */
export interface ModuleChange {
  /** `change` is "added", "changed" or "removed". It is "missing" for something that a task needs, and "broken" for something outside the module that calls a removed task. */
  change: string;
  /** "task", "workflow", "schedule", "connection" or "secret" */
  kind: string;
  name: string;
  /** `details` lists the differences or the reasons, as texts for people. */
  details?: string[];
}

/** ModuleImport describes the import of a DAG folder. */
export interface ModuleImport {
  /** `id` differs for each upload, because the same files can then define other workflows. */
  id: string;
  /** `variables` and `connections` list the names that files read while they are imported. */
  variables?: string[];
  connections?: string[];
}

export interface ModuleList {
  items: Module[];
  next_cursor?: string;
}

/** ModuleTask is a task that a module declares. */
export interface ModuleTask {
  name: string;
  /** `full_name` is set if callers use only the name, without the module: send_email instead of MODULE.send_email. The name is then unique in the namespace. */
  full_name?: boolean;
  /** declared by the module */
  description?: string;
  /** JSON Schema of the arguments */
  params?: Record<string, unknown>;
  /** JSON Schema of the result; only compared between versions */
  result?: unknown;
  defaults?: Record<string, unknown>;
  capabilities?: string[];
  /** `on_retry` and `on_failure` are tasks of the same module, such as ".alert". They run after an attempt that was ended from outside, for example by a timeout: `on_retry` if the task is tried again, otherwise `on_failure`. */
  on_retry?: string;
  on_failure?: string;
}

/** ModuleVersion says where a version of a module comes from. Its fields are those of Module. */
export interface ModuleVersion {
  version: number;
  created_at?: Time;
  pushed_by?: string;
  commit?: Commit;
  rollback_of?: number;
  in_use_by?: number;
}

/** ModuleWorkflow is a workflow or a schedule that a module contains. */
export interface ModuleWorkflow {
  name: string;
  /** `file` and `line` say where a DAG folder defines it. */
  file?: string;
  line?: number;
  /** `digest` is set if each attempt imports the file again. The attempt fails if the definition then has another digest. */
  digest?: string;
  /** `module_version` is set if the file is broken. It is the earlier version of the module whose tasks the workflow runs. */
  module_version?: number;
  /** `definition` is the declaration in the module. Only requests contain it: GET /v1/workflows/{name} and /v1/schedules/{name} return the resulting definition. */
  definition?: unknown;
}

/** Namespace is a namespace with its quotas. */
export interface Namespace {
  name: string;
  description?: string;
  stopped: boolean;
  /** `quotas` are keyed by name: tasks, running, bytes, schedules, idempotency_keys, throttle_keys, queues, module_versions, descendants, state_keys, state_bytes, definition_bytes. */
  quotas: Record<string, Quota>;
  /** `network` lists the public hosts that its tasks can ask for. */
  network?: string[];
  /** `node_identity` reports whether its connections to AWS can use the identity of the workers. */
  node_identity?: boolean;
  /** `more` reports that a stop with revoke left unfinished work. Repeat the request. */
  more?: boolean;
}

export interface NamespaceList {
  items: Namespace[];
  next_cursor?: string;
}

/** NamespaceSettings is the body of PUT /v1/namespaces/{name}. Omitted settings stay unchanged. */
export interface NamespaceSettings {
  description?: string;
  /** `quotas` sets limits by name: null restores the default, -1 removes the limit. */
  quotas?: Record<string, number | null>;
  /** `network` sets the hosts of the public internet that tasks can ask for: "public" for all, names, and patterns such as *.example.com. [] allows none, which is the default. */
  network?: string[];
  /** `node_identity` lets connections to AWS use the identity of the workers, such as the role of their instance. */
  node_identity?: boolean;
}

/** NamespaceStop is the body of POST /v1/namespaces/{name}/stop. */
export interface NamespaceStop {
  /** `revoke` also revokes the waiting tasks and cancels the unfinished runs. */
  revoke?: boolean;
}

/** NextStart is the next tick of a schedule. */
export interface NextStart {
  at: Time;
  schedule: string;
  workflow?: string;
  task?: string;
}

/** Node is a node of the cluster. */
export interface Node {
  id: string;
  /** "server" or "worker"; "all" is both */
  role: "all" | "server" | "worker" | "";
  /** "leader", "follower", "joining", "unreachable", "left" */
  state: "leader" | "follower" | "joining" | "unreachable" | "left";
  voter: boolean;
  http_addr: string;
  raft_addr: string;
  /** of its windrowd binary */
  version?: string;
  /** last log index that it has applied, as far as known */
  index?: number;
  /** `state_machine_version` is the newest version of the state machine that its windrowd supports. */
  state_machine_version?: number;
  /** `problem` explains what is wrong with the server's state: it differs from the majority's, or servers differ and there is no majority. */
  problem?: string;
  /** of all processors together */
  cpu_percent?: number;
  /** used by all processes */
  memory_bytes?: number;
  /** on the disk with the data of the node */
  disk_free_bytes?: number;
  disk_total_bytes?: number;
}

/** OpenApproval is a node of a workflow run that waits for a person. */
export interface OpenApproval {
  run_id: string;
  workflow: string;
  node: string;
  subject: string;
  /** of the run */
  logical_date?: Time;
  /** of the workflow's schedule; the default is UTC */
  timezone?: string;
  /** `approval` is the approval request: subject, form, default and assignees. */
  approval?: unknown;
  since?: Time;
  expires_at?: Time;
}

/** OtherRun selects the run of another workflow with the same logical date. */
export interface OtherRun {
  workflow: string;
  /** wait only for this step */
  node?: string;
  /** the logical date is this much earlier */
  before?: Duration;
  /** the default is "success" */
  states?: string[];
}

/** Overview is the response to GET /v1/overview. It answers whether anything is wrong in a namespace. Each list has at most 50 entries, the most important first. */
export interface Overview {
  since: Time;
  until: Time;
  /** number of tasks that ended in this time */
  ended: OverviewEnded;
  waiting: number;
  running: number;
  /** dead letters that can be replayed */
  dead: number;
  /** errors first */
  problems: SystemProblem[];
  /** open failures of any age by cause, newest first */
  failures: FailureGroup[];
  /** waiting tasks by reason, largest group first */
  waits: WaitGroup[];
  approvals: OpenApproval[];
  /** soonest first, at most 20 */
  next: NextStart[];
  /** `failures_truncated` is set if there are more failed tasks or causes than `failures` contains. */
  failures_truncated: boolean;
}

/** OverviewEnded counts finished tasks by state. */
export interface OverviewEnded {
  success: number;
  failure: number;
  revoked: number;
}

/** Pool limits how many tasks that name it run concurrently. */
export interface Pool {
  name: string;
  slots: number;
  used: number;
  waiting: number;
}

export interface PoolList {
  items: Pool[];
  next_cursor?: string;
}

/** PoolSettings is the body of PUT /v1/pools/{name}. */
export interface PoolSettings {
  slots: number;
}

/** Problem is an error response as defined by RFC 9457. `code` is stable. `detail` explains how to fix the problem. */
export interface Problem {
  /** "about:blank" if omitted */
  type?: string;
  title: string;
  status: number;
  detail?: string;
  code: "already_ended" | "ambiguous_id" | "bad_request" | "busy" | "choice_required" | "conflict" | "digest_mismatch" | "disk_full" | "duplicate" | "exists" | "forbidden" | "forbidden_host" | "forbidden_origin" | "header_too_large" | "idempotency_conflict" | "idempotency_full" | "internal" | "invalid_field" | "invalid_json" | "invalid_module" | "memory_full" | "method_not_allowed" | "missing_parts" | "module_in_use" | "module_not_found" | "module_stopped" | "name_taken" | "namespace_stopped" | "no_leader" | "no_role" | "no_route" | "no_secrets_key" | "not_a_number" | "not_assigned" | "not_found" | "pool_not_found" | "pool_too_small" | "provider_failed" | "quota_exceeded" | "running" | "session_ended" | "settings_full" | "signin_failed" | "stage_expired" | "task_not_found" | "throttle_full" | "throttled" | "timeout" | "too_large" | "too_many_queues" | "too_many_schedules" | "too_many_webhooks" | "unauthorized" | "unknown_outcome" | "unsupported" | "unsupported_media_type" | "version";
  /** `field` is the path of the invalid field. `line` is the number of the call in a batch, counted from 1. */
  field?: string;
  line?: number;
  /** `id` is the id of the existing task. Only the code "duplicate" has it. */
  id?: string;
  /** `missing` lists the digests of the parts to send. Only the code "missing_parts" has it. */
  missing?: string[];
  /** `incident` identifies an internal error in the log of the node. */
  incident?: string;
}

/** Queue is a queue with its settings and the number of tasks in it. */
export interface Queue {
  name: string;
  pending: number;
  /** waiting for a later time */
  scheduled: number;
  running: number;
  dead: number;
  /** age of the oldest task that is ready to run */
  oldest_seconds: number;
  paused: boolean;
  rate_limit?: Rate;
  /** `dead_letter_ttl` is the time for which dead letters can be replayed. */
  dead_letter_ttl?: Duration;
  /** `result_ttl` is the time for which finished tasks are kept, unless the call, its module or a route sets it. */
  result_ttl?: Duration;
}

export interface QueueList {
  items: Queue[];
  next_cursor?: string;
}

/** QueueSettings is the body of PUT /v1/queues/{name}. Omitted settings stay unchanged. */
export interface QueueSettings {
  paused?: boolean;
  /** `rate_limit` applies to all tasks of the queue together. An empty string removes it. */
  rate_limit?: string;
  /** `dead_letter_ttl` applies to future dead letters; 0 restores the default of 7 days. */
  dead_letter_ttl?: Duration;
  /** `result_ttl` is the time for which finished tasks are kept if nothing else sets it. It applies to future submissions; 0 restores the default of 24 hours. */
  result_ttl?: Duration;
}

/** Quota limits how much of a resource a namespace can use. */
export interface Quota {
  /** null means no limit */
  limit: number | null;
  /** omitted if the limit applies to each task or run */
  used?: number;
  /** true if the limit differs from the default */
  set?: boolean;
}

/** Rate allows at most N starts per period Per. In JSON it is "N/s", "N/m", "N/h", or N with another period, such as "1/90m". */
export type Rate = string;

/** Repeat is a lost attempt after which the task was queued again. Its side effects may have happened twice. */
export interface Repeat {
  /** `cause` is "worker_lost", "worker_shutdown", "low_memory", "sandbox_crashed", "storage_failed", or "stopped" if an operator stopped the task's namespace or module. */
  cause: string;
  /** number of the attempt */
  attempt: number;
  /** the worker to which it was assigned */
  worker: string;
  /** when the task was queued again */
  at: Time;
  /** `started` is true if the attempt is known to have started, and false if it may have. */
  started: boolean;
}

/** Replay is the body of POST /v1/queues/{name}/dead/replay. Without `ids`, it selects all dead letters of the queue, up to `limit`. */
export interface Replay {
  ids?: string[];
  limit?: number;
}

/** Replayed is the response to a Replay. `replayed`[i] is the new task for the dead letter `ids`[i]. `more` reports that the limit left some dead letters. */
export interface Replayed {
  ids: string[];
  replayed: string[];
  more: boolean;
}

/** Restore is the body of POST /v1/restore. */
export interface Restore {
  backup: Backup;
  /** `state` lists the digests of uploaded blobs that contain the state, in this order. */
  state: string[];
  /** `replace` allows a restore into a cluster that is in use. All its data is replaced. */
  replace?: boolean;
}

/** RestoreCheck is the body of POST /v1/restore/check. */
export interface RestoreCheck {
  backup: Backup;
  /** digests, at most 10,000 */
  blobs?: string[];
  replace?: boolean;
}

/** RestoreMissing is the response to POST /v1/restore/check. */
export interface RestoreMissing {
  /** those blobs that must be uploaded */
  missing: string[];
}

/** ResumePoint describes where a failed durable function would continue. */
export interface ResumePoint {
  /** GET /v1/tasks/{id}/stack shows its last wait */
  waited: boolean;
  /** it continues after an exactly_once commit that followed its last wait */
  committed: boolean;
  /** the failed attempt has started tasks since that wait */
  started_children: boolean;
  /** until when it can be resumed; absent if it can only start again */
  until?: Time;
}

/** RetriedMany is the response to a RetryMany. */
export interface RetriedMany {
  /** number of failed tasks in `ids` */
  retried: number;
  ids: string[];
  /** `new_ids` lists the new tasks. Those of workflow runs are not included: `runs` lists the runs whose failed steps run again. */
  new_ids: string[];
  runs: string[];
  /** items of maps that run again, selected or not */
  items?: number;
  /** steps left out because they still run */
  running?: number;
  /** further tasks match: repeat the request */
  more: boolean;
}

/** Retry defines whether and when a failed attempt is repeated. In JSON, a number is a policy with only `max`. */
export interface Retry {
  /** `max` is the number of times that a failed attempt is retried. */
  max?: number;
  /** `backoff` is the delay before the first retry. */
  backoff?: Duration;
  /** `factor` is the factor by which the delay grows with each retry. */
  factor?: number;
  /** `max_backoff` is the longest delay between retries. */
  max_backoff?: Duration;
  /** `jitter` is the random variation of the delay. */
  jitter?: "full" | "equal" | "none";
  /** `on` lists the error types to retry, instead of all except fatal. */
  on?: string[];
  /** `not_on` lists the error types that are never retried. */
  not_on?: string[];
}

/** RetryMany is the body of POST /v1/tasks/retry. It selects failed tasks and dead letters that nobody has retried yet, newest first. At least one filter is required. */
export interface RetryMany {
  ids?: string[];
  /** the cause of a group in GET /v1/overview */
  cause?: string;
  /** "MODULE.TASK", or "MODULE" for all tasks of a module */
  task?: string;
  queue?: string;
  /** labels that a task must all have */
  labels?: Record<string, string>;
  error_type?: string;
  /** a part of the error message */
  error?: string;
  /** only tasks that failed after this time, or this long ago */
  since?: Expires;
  /** only tasks that failed before this time */
  until?: Expires;
  limit?: number;
  /** list the tasks without retrying them */
  dry_run?: boolean;
  /** of the tasks' module; the default is the current one */
  version?: number;
  /** `resume` continues a durable function from its last wait or commit, with the code that it had. */
  resume?: boolean;
  /** `from_start` calls a durable function again from its first line, which repeats its finished steps. */
  from_start?: boolean;
}

/** RetryOne is the body of POST /v1/tasks/{id}/retry. */
export interface RetryOne {
  /** of the task's module; the default is the current one */
  version?: number;
  /** `resume` continues a durable function from its last wait or commit, with the code that it had. */
  resume?: boolean;
  /** `from_start` calls a durable function again from its first line, which repeats its finished steps. */
  from_start?: boolean;
}

/** Revoke is the body of POST /v1/tasks/{id}/revoke. */
export interface Revoke {
  /** also stop a running task */
  terminate?: boolean;
}

/** RevokeMany is the body of POST /v1/tasks/revoke. It selects the tasks to revoke. At least one of `labels`, `queue` and `task` is required. */
export interface RevokeMany {
  /** labels that a task must all have */
  labels?: Record<string, string>;
  queue?: string;
  /** "MODULE.TASK", or "MODULE" for all tasks of a module */
  task?: string;
  /** the default is all states of unfinished tasks */
  states?: string[];
  /** also stop running tasks */
  terminate?: boolean;
  /** the default and maximum is 10,000 */
  limit?: number;
}

/** RevokedMany is the response to a RevokeMany. `more` reports that further tasks match. */
export interface RevokedMany {
  revoked: number;
  more: boolean;
}

/** Rollback is the body of POST /v1/modules/{name}/rollback. */
export interface Rollback {
  /** whose code becomes current */
  version: number;
}

/** Route sets options for calls by task name, unless the call or its module sets them. */
export interface Route {
  /** `match` is a pattern for "MODULE.TASK": * matches any text, ? one character, and [a-z] one character of a range. */
  match: string;
  /** `argv` lists the arguments for a command after its own name, such as ["--width", "80"]. They can have 32 KiB in total. An empty list overrides the module's default. In workflows, they can contain expressions. */
  argv?: string[];
  /** `outputs` lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing. */
  outputs?: string[];
  /** `env` lists the environment variables of a command. They can have 32 KiB in total. */
  env?: Record<string, string>;
  /** `exit_codes` lists the exit codes with which a command succeeds. */
  exit_codes?: number[];
  /** `queue` is the queue in which the task waits. */
  queue?: string;
  /** `priority` is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute. */
  priority?: number;
  /** `expires` is the latest start. After it, the task is revoked with the error type "expired". */
  expires?: Expires;
  /** `timeout` is the time limit of one attempt. The value "max" means the longest one that the cluster allows. */
  timeout?: Duration;
  /** `soft_timeout` is the time after which an attempt is asked to finish. It must be less than `timeout`. */
  soft_timeout?: Duration;
  /** `cpu_timeout` is the CPU time limit of one attempt. Time spent waiting does not count. */
  cpu_timeout?: Duration;
  /** `total_timeout` is the time limit of the whole task, including its waits and retries. It counts from the time at which the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout. */
  total_timeout?: Duration;
  /** `memory` is the memory limit of one attempt; Python tasks get 512MiB unless you set it. */
  memory?: Size;
  /** `retry` is the number of retries, or a policy that says when a failed attempt is repeated. */
  retry?: Retry;
  /** `ack` is the moment to acknowledge the task; "early" runs it at most once. If the worker of such a task is lost, the task fails with the error type "worker_lost". */
  ack?: "late" | "early";
  /** `max_deliveries` is the number of lost workers or sandboxes after which the task becomes a dead letter. */
  max_deliveries?: number;
  /** `concurrency_key` limits how many tasks with the same key run concurrently. A string is a key with a limit of 1. */
  concurrency_key?: ConcurrencyKey;
  /** `fairness_key` is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does not delay the others. */
  fairness_key?: string;
  /** `rate_limit` limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in the newest call applies. */
  rate_limit?: Rate;
  /** `pool` is the pool whose slots the task uses while it runs. */
  pool?: string;
  /** `pool_slots` is the number of pool slots that the task uses. */
  pool_slots?: number;
  /** `ignore_result` stores the task's state but not its result. */
  ignore_result?: boolean;
  /** `result_ttl` is the time for which the finished task is kept. By default, failed tasks are kept for a year. */
  result_ttl?: Duration;
  /** `labels` are your own names and values, by which you can list and revoke tasks. */
  labels?: Record<string, string>;
  /** `redact` lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN. */
  redact?: string[];
  /** `expected` lists the error types to mark as expected. Such an error has "expected": true, so that you can leave it out of alerts. */
  expected?: string[];
  /** `stdin` is the form in which a command receives `input`: "raw" passes a string as plain text, and "base64" passes the decoded bytes. */
  stdin?: "json" | "raw" | "base64";
  /** `output` is the form in which a command's stdout becomes the result. With "auto", it is JSON if it is valid JSON, and otherwise text; broken JSON is an error. With "file", the result is null, and stdout can have any bytes. */
  output?: "auto" | "json" | "text" | "base64" | "file";
}

/** Routes is the body of PUT /v1/routes and the response to GET /v1/routes. The first route that matches a task applies. */
export interface Routes {
  routes: Route[];
  /** `version` changes with every update, and is omitted if no list is stored. In a request, it works like If-Match. */
  version?: number;
}

/** Run is a submitted canvas or a run of a workflow, as GET /v1/runs/{id} returns it. Lists omit `result` and `tasks`. */
export interface Run {
  id: string;
  /** "workflow", or for a canvas "task", "chain", "group", "chord", "map", "starmap" or "chunks" */
  kind: "workflow" | "task" | "chain" | "group" | "chord" | "map" | "starmap" | "chunks" | "items";
  state: "queued" | "running" | "success" | "failed" | "cancelled";
  /** starts no more tasks */
  paused?: boolean;
  workflow?: string;
  /** version of the workflow; it stays the same during the run */
  version?: number;
  /** "manual", "scheduled", "backfill", "child" or "asset" */
  type?: string;
  params?: unknown;
  /** `logical_date` and the data interval have the same meaning as in Airflow: the run processes the data of this interval. */
  logical_date?: Time;
  data_interval_start?: Time;
  data_interval_end?: Time;
  /** when the run left the state queued */
  started_at?: Time;
  /** who started it manually: a person, or token:NAME */
  started_by?: string;
  note?: string;
  /** the person who wrote the note last, or token:NAME */
  note_by?: string;
  /** the number of changes of the note */
  note_version?: number;
  /** backfill that the run belongs to */
  backfill?: string;
  /** the run has missed its deadline */
  late?: boolean;
  /** of the workflow's current schedule; the default is UTC */
  timezone?: string;
  /** steps were retried or marked; if the run had ended, it has started again */
  cleared?: boolean;
  /** `rejected` names the approvals that were rejected. The run can still succeed. Finished runs of up to 1,000 tasks have it, in lists with ?modules=true. */
  rejected?: string[];
  /** `events` lists the asset events that triggered the run, oldest first. */
  events?: RunEvent[];
  /** `upstream` lists the upstream steps of each step that has some, by name. A run with more than 1,000 tasks omits it. */
  upstream?: Record<string, string[]>;
  /** `result` is the list of results of a group or a map, otherwise the result of the last task. If it exceeds the size limit of a value, it is omitted and `result_too_large` is true. Read the results of the tasks instead. */
  result?: unknown;
  result_too_large?: boolean;
  /** `error` is the error of the first task whose failure made the run fail. `cause` is the id of that task. */
  error?: Error;
  cause?: string;
  /** `failed_node` is the step of a workflow that made the run fail. */
  failed_node?: string;
  /** `task_count` is the maximum number of tasks in the run. */
  task_count: number;
  /** `unfinished_nodes` is the number of steps that have not finished. */
  unfinished_nodes: number;
  /** `tasks` contains the tasks by step, including every item of a map. If the run has more than 1,000 tasks or their JSON is too large, they are omitted and `tasks_truncated` is true. */
  tasks?: Record<string, RunTask>;
  tasks_truncated?: boolean;
  /** task that started the run as its child */
  parent?: string;
  /** `parent_run` and `parent_node` name the map or loop to which a run of the kind "items" belongs. */
  parent_run?: string;
  parent_node?: string;
  created_at: Time;
  finished_at?: Time;
  /** when the run and its tasks are deleted */
  removed_at?: Time;
  /** schedule that started the run */
  schedule?: string;
  /** tick of the schedule; omitted if the run was started manually */
  tick?: Time;
  /** names of the first few tasks, as "MODULE.TASK" */
  calls?: string[];
  /** code of its tasks, as "MODULE@VERSION"; a finished canvas has none */
  modules?: string[];
  labels?: Record<string, string>;
  /** of the OpenTelemetry trace that the run belongs to */
  trace_id?: string;
  /** page with the trace, if the operator has set --trace-url */
  trace_url?: string;
}

/** RunEvent is an asset event that triggered a run. */
export interface RunEvent {
  asset: string;
  /** run of the step that produced the event */
  run_id?: string;
  /** counted from 1 */
  number: number;
  at: Time;
  /** task of the step that produced the event */
  task_id?: string;
  /** data that the sender attached */
  extra?: unknown;
}

/** RunFile is a file of a workflow run. */
export interface RunFile {
  path: string;
  /** in bytes */
  size: number;
  modified_at: Time;
}

/** RunFiles lists the files that the steps of a workflow run share, ordered by their paths. */
export interface RunFiles {
  files: RunFile[];
}

export interface RunList {
  items: Run[];
  next_cursor?: string;
}

/** RunNode is a step of a workflow run, as GET /v1/runs/{id}/tasks/{node} returns it. */
export interface RunNode {
  /** omitted if it is the key in the object of tasks */
  node?: string;
  task_id: string;
  /** "MODULE.TASK" */
  task: string;
  state: "pending" | "received" | "started" | "retry" | "success" | "failure" | "revoked" | "skipped" | "upstream_failed" | "deferred" | "removed";
  /** `callback` marks a task of link or link_error. Such a task does not affect the state of the run. */
  callback?: boolean;
  attempt: number;
  result?: unknown;
  result_digest?: string;
  error?: Error;
  started_at?: Time;
  finished_at?: Time;
  worker?: string;
  /** the person who answered the approval, or token:NAME */
  answered_by?: string;
  /** `waits_for` is the reason why the step waits: one of a task's reasons, or "upstream", "decision", "answer", "sensor", "signal NAME", "quota tasks", "quota bytes", "turn of the run", "paused run" or "paused workflow". */
  waits_for?: string;
  /** steps that it waits for, at most ten */
  upstream?: string[];
  /** `waits_until` is the time of a sensor's next check, or at which another wait ends at the latest. */
  waits_until?: Time;
  /** set while a sensor waits */
  sensor?: SensorWait;
  /** `approval` is the approval request of a step that waits for a person: subject, form, default and assignees. */
  approval?: unknown;
  /** `runs` lists the child runs of a map, a loop or a child workflow. */
  runs?: string[];
  /** steps that it waits for */
  after: string[];
  /** steps that wait for it */
  before: string[];
  /** `earlier` lists the step's tasks from before it was cleared, newest first. */
  earlier?: Task[];
  /** of a map that runs a task for each */
  items?: MapItems;
}

/** RunNote is the body of PUT /v1/runs/{id}/note. */
export interface RunNote {
  /** at most 4 KiB; an empty note removes it */
  note?: string;
}

/** RunStates contains the state of every step of a workflow run, as GET /v1/runs/{id}/states returns it. It is compact, so that you can compare many runs of thousands of steps. */
export interface RunStates {
  id: string;
  /** of the workflow */
  version: number;
  /** of the run */
  state: string;
  /** `nodes` lists the names of the steps by state, in the order of the graph. Those that wait for others are "pending". */
  nodes: Record<string, string[]>;
}

/** RunTask is a task of a run. */
export interface RunTask {
  /** omitted if it is the key in the object of tasks */
  node?: string;
  task_id: string;
  /** "MODULE.TASK" */
  task: string;
  state: "pending" | "received" | "started" | "retry" | "success" | "failure" | "revoked" | "skipped" | "upstream_failed" | "deferred" | "removed";
  /** `callback` marks a task of link or link_error. Such a task does not affect the state of the run. */
  callback?: boolean;
  attempt: number;
  result?: unknown;
  result_digest?: string;
  error?: Error;
  started_at?: Time;
  finished_at?: Time;
  worker?: string;
  /** the person who answered the approval, or token:NAME */
  answered_by?: string;
  /** `waits_for` is the reason why the step waits: one of a task's reasons, or "upstream", "decision", "answer", "sensor", "signal NAME", "quota tasks", "quota bytes", "turn of the run", "paused run" or "paused workflow". */
  waits_for?: string;
  /** steps that it waits for, at most ten */
  upstream?: string[];
  /** `waits_until` is the time of a sensor's next check, or at which another wait ends at the latest. */
  waits_until?: Time;
  /** set while a sensor waits */
  sensor?: SensorWait;
  /** `approval` is the approval request of a step that waits for a person: subject, form, default and assignees. */
  approval?: unknown;
  /** `runs` lists the child runs of a map, a loop or a child workflow. */
  runs?: string[];
}

export interface RunTaskList {
  items: RunTask[];
  next_cursor?: string;
}

/** Schedule is the state of a schedule, as GET /v1/schedules/{name} returns it. */
export interface Schedule {
  name: string;
  /** version of the definition; 0 in the response to a dry run */
  version: number;
  /** `definition` is the definition from the PUT request in normal form. */
  definition: unknown;
  paused: boolean;
  /** `next_fires` lists the next five ticks, without jitter. */
  next_fires: Time[];
  /** last tick that was processed, with any outcome */
  last_tick?: Time;
  /** id of the last run that was started */
  last_run?: string;
  /** tick that waits for the end of another run */
  buffered?: Time;
  /** runs started by ticks or manually */
  fired: number;
  /** ticks skipped because of the overlap policy */
  skipped: number;
  /** ticks missed while the cluster was down and not made up for */
  missed: number;
  /** ticks whose run could not start */
  failed: number;
  /** reason for the last of them; cleared by the next successful start */
  last_error?: string;
  /** when this version was created */
  updated_at?: Time;
}

/** ScheduleDefinition is the body of PUT /v1/schedules/{name}. One of `cron`, `every`, `at`, `solar` and `next` defines the ticks, or `assets` triggers runs. The schedule runs a call, whose fields are part of this object, or a `canvas`. */
export interface ScheduleDefinition {
  cron?: string;
  /** how cron combines days of the month and of the week */
  days?: "either" | "both";
  every?: Duration;
  at?: Time | Time[];
  solar?: Solar;
  /** `next` is a task that returns the next tick, as an RFC 3339 time or null. Its input is {"schedule", "last_tick", "now"}. */
  next?: Call;
  /** `assets` triggers a run when asset events match, alone or in addition to ticks. Only events since the last such run count. */
  assets?: AssetRule;
  /** IANA name; the default is UTC */
  timezone?: string;
  start?: Time;
  end?: Time;
  jitter?: Duration;
  overlap?: "allow" | "skip" | "buffer" | "cancel";
  misfire?: "once" | "skip" | "all";
  misfire_grace?: Duration;
  catchup?: boolean;
  /** `start_paused` creates the schedule as paused. It changes no schedule that exists. */
  start_paused?: boolean;
  /** "MODULE.TASK" */
  task?: string;
  /** positional arguments */
  args?: unknown[];
  /** keyword arguments */
  kwargs?: Record<string, unknown>;
  /** any JSON value, including null, instead of `args` and `kwargs` */
  input?: unknown;
  /** `argv` lists the arguments for a command after its own name, such as ["--width", "80"]. They can have 32 KiB in total. An empty list overrides the module's default. In workflows, they can contain expressions. */
  argv?: string[];
  /** `files` are the files that the task finds in /tmp, as names with the digests of blobs. A command also receives the one named "stdin" as its stdin. */
  files?: Record<string, string>;
  /** `outputs` lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing. */
  outputs?: string[];
  /** `env` lists the environment variables of a command. They can have 32 KiB in total. */
  env?: Record<string, string>;
  /** `exit_codes` lists the exit codes with which a command succeeds. */
  exit_codes?: number[];
  /** `queue` is the queue in which the task waits. */
  queue?: string;
  /** `priority` is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute. */
  priority?: number;
  /** `countdown` is the delay before the task starts, such as 30s. */
  countdown?: Duration;
  /** `eta` is the earliest start, such as 2026-01-31T09:30:00Z. It cannot be combined with `countdown`. */
  eta?: Time;
  /** `expires` is the latest start. After it, the task is revoked with the error type "expired". */
  expires?: Expires;
  /** `timeout` is the time limit of one attempt. The value "max" means the longest one that the cluster allows. */
  timeout?: Duration;
  /** `soft_timeout` is the time after which an attempt is asked to finish. It must be less than `timeout`. */
  soft_timeout?: Duration;
  /** `cpu_timeout` is the CPU time limit of one attempt. Time spent waiting does not count. */
  cpu_timeout?: Duration;
  /** `total_timeout` is the time limit of the whole task, including its waits and retries. It counts from the time at which the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout. */
  total_timeout?: Duration;
  /** `memory` is the memory limit of one attempt; Python tasks get 512MiB unless you set it. */
  memory?: Size;
  /** `retry` is the number of retries, or a policy that says when a failed attempt is repeated. */
  retry?: Retry;
  /** `ack` is the moment to acknowledge the task; "early" runs it at most once. If the worker of such a task is lost, the task fails with the error type "worker_lost". */
  ack?: "late" | "early";
  /** `max_deliveries` is the number of lost workers or sandboxes after which the task becomes a dead letter. */
  max_deliveries?: number;
  /** `id` is an id of your choice for the task, with up to 255 printable ASCII characters and without "/". All requests accept it instead of the task's own id. */
  id?: string;
  /** `unique_key` rejects the call while an unfinished task has the same key. */
  unique_key?: string;
  /** `concurrency_key` limits how many tasks with the same key run concurrently. A string is a key with a limit of 1. */
  concurrency_key?: ConcurrencyKey;
  /** `fairness_key` is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does not delay the others. */
  fairness_key?: string;
  /** `debounce` delays the call, and lets a newer call with the same key replace it. */
  debounce?: Debounce;
  /** `throttle` accepts one call with the same key per interval. */
  throttle?: Throttle;
  /** `rate_limit` limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in the newest call applies. */
  rate_limit?: Rate;
  /** `pool` is the pool whose slots the task uses while it runs. */
  pool?: string;
  /** `pool_slots` is the number of pool slots that the task uses. */
  pool_slots?: number;
  /** `link` lists the callbacks that run with the task's result. */
  link?: Canvas[];
  /** `link_error` lists the callbacks that run with the task's error. */
  link_error?: Canvas[];
  /** `ignore_result` stores the task's state but not its result. */
  ignore_result?: boolean;
  /** `result_ttl` is the time for which the finished task is kept. By default, failed tasks are kept for a year. */
  result_ttl?: Duration;
  /** `immutable` keeps a call in a canvas from receiving the previous result. */
  immutable?: boolean;
  /** `version` is the version of the module, instead of the newest. It is fixed when you submit the task. */
  version?: number;
  /** `labels` are your own names and values, by which you can list and revoke tasks. */
  labels?: Record<string, string>;
  /** `headers` are your own values, which are stored with the task. */
  headers?: Record<string, unknown>;
  /** `shadow` is the name that lists and events show instead of the task's name. */
  shadow?: string;
  /** `redact` lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN. */
  redact?: string[];
  /** `expected` lists the error types to mark as expected. Such an error has "expected": true, so that you can leave it out of alerts. */
  expected?: string[];
  /** `stdin` is the form in which a command receives `input`: "raw" passes a string as plain text, and "base64" passes the decoded bytes. */
  stdin?: "json" | "raw" | "base64";
  /** `output` is the form in which a command's stdout becomes the result. With "auto", it is JSON if it is valid JSON, and otherwise text; broken JSON is an error. With "file", the result is null, and stdout can have any bytes. */
  output?: "auto" | "json" | "text" | "base64" | "file";
  canvas?: Canvas;
  /** `workflow` runs with `params` as its parameters. */
  workflow?: string;
  params?: Record<string, unknown>;
}

export interface ScheduleList {
  items: Schedule[];
  next_cursor?: string;
}

/** Secret describes a secret without its value. */
export interface Secret {
  name: string;
  description?: string;
  /** whose code can read the value; "*" means all */
  modules?: string[];
  version: number;
  updated_at?: Time;
}

export interface SecretList {
  items: Secret[];
  next_cursor?: string;
}

/** SecretSettings is the body of PUT /v1/secrets/{name}. */
export interface SecretSettings {
  /** text of 1 byte to 64 KiB; responses never contain it */
  value: string;
  description?: string;
  /** `modules` lists the modules whose code can read the value; "*" means all. If it is omitted, the secret keeps its list. Without one, only connections and webhooks can use the secret. */
  modules?: string[];
}

/** SecretsKey is a key that encrypts secrets. */
export interface SecretsKey {
  id: string;
  /** `secrets` is the number of secrets, connections and webhooks that the key encrypts. */
  secrets: number;
  /** `missing_on` lists the servers that lack the key or do not answer. */
  missing_on?: string[];
}

/** SecretsKeys lists the keys that encrypt the secrets of a cluster. */
export interface SecretsKeys {
  /** id of the key that encrypts new secrets; empty if the servers have none */
  active: string;
  keys: SecretsKey[];
  /** `remaining` is the number of secrets that other keys encrypt. After a rotation, the leader encrypts them again with the active key. Secrets whose key no server has do not count. */
  remaining: number;
}

/** Sensor waits for a condition without using a worker slot. Exactly one of `poll`, `run` and `asset` is set. */
export interface Sensor {
  /** ends when a result is not null, false, 0, "" or empty */
  poll?: Call;
  /** run of another workflow */
  run?: OtherRun;
  /** asset whose next event ends the wait */
  asset?: string;
  /** polling interval; the default is 1m */
  every?: Duration;
  /** counted from the first check; the default is no limit */
  timeout?: Duration;
  /** a timeout skips the step instead of failing it */
  soft_fail?: boolean;
}

/** SensorWait describes a waiting sensor. Without `workflow` and `asset`, it checks with its task. */
export interface SensorWait {
  /** it waits for a run of this workflow */
  workflow?: string;
  /** it waits for an event of this asset */
  asset?: string;
  timeout_at?: Time;
}

/** ShortCircuit skips all downstream steps if a value is null, false, 0, "" or empty. The value comes from an expression, or from the result of a call, whose fields are part of this object. */
export interface ShortCircuit {
  if?: string;
  /** "MODULE.TASK" */
  task?: string;
  /** positional arguments */
  args?: unknown[];
  /** keyword arguments */
  kwargs?: Record<string, unknown>;
  /** any JSON value, including null, instead of `args` and `kwargs` */
  input?: unknown;
  /** `argv` lists the arguments for a command after its own name, such as ["--width", "80"]. They can have 32 KiB in total. An empty list overrides the module's default. In workflows, they can contain expressions. */
  argv?: string[];
  /** `files` are the files that the task finds in /tmp, as names with the digests of blobs. A command also receives the one named "stdin" as its stdin. */
  files?: Record<string, string>;
  /** `outputs` lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing. */
  outputs?: string[];
  /** `env` lists the environment variables of a command. They can have 32 KiB in total. */
  env?: Record<string, string>;
  /** `exit_codes` lists the exit codes with which a command succeeds. */
  exit_codes?: number[];
  /** `queue` is the queue in which the task waits. */
  queue?: string;
  /** `priority` is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute. */
  priority?: number;
  /** `countdown` is the delay before the task starts, such as 30s. */
  countdown?: Duration;
  /** `eta` is the earliest start, such as 2026-01-31T09:30:00Z. It cannot be combined with `countdown`. */
  eta?: Time;
  /** `expires` is the latest start. After it, the task is revoked with the error type "expired". */
  expires?: Expires;
  /** `timeout` is the time limit of one attempt. The value "max" means the longest one that the cluster allows. */
  timeout?: Duration;
  /** `soft_timeout` is the time after which an attempt is asked to finish. It must be less than `timeout`. */
  soft_timeout?: Duration;
  /** `cpu_timeout` is the CPU time limit of one attempt. Time spent waiting does not count. */
  cpu_timeout?: Duration;
  /** `total_timeout` is the time limit of the whole task, including its waits and retries. It counts from the time at which the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout. */
  total_timeout?: Duration;
  /** `memory` is the memory limit of one attempt; Python tasks get 512MiB unless you set it. */
  memory?: Size;
  /** `retry` is the number of retries, or a policy that says when a failed attempt is repeated. */
  retry?: Retry;
  /** `ack` is the moment to acknowledge the task; "early" runs it at most once. If the worker of such a task is lost, the task fails with the error type "worker_lost". */
  ack?: "late" | "early";
  /** `max_deliveries` is the number of lost workers or sandboxes after which the task becomes a dead letter. */
  max_deliveries?: number;
  /** `id` is an id of your choice for the task, with up to 255 printable ASCII characters and without "/". All requests accept it instead of the task's own id. */
  id?: string;
  /** `idempotency_key` makes the call safe to repeat: for 24 hours, the same key returns the same task. The header Idempotency-Key overrides it. */
  idempotency_key?: string;
  /** `unique_key` rejects the call while an unfinished task has the same key. */
  unique_key?: string;
  /** `concurrency_key` limits how many tasks with the same key run concurrently. A string is a key with a limit of 1. */
  concurrency_key?: ConcurrencyKey;
  /** `fairness_key` is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does not delay the others. */
  fairness_key?: string;
  /** `debounce` delays the call, and lets a newer call with the same key replace it. */
  debounce?: Debounce;
  /** `throttle` accepts one call with the same key per interval. */
  throttle?: Throttle;
  /** `rate_limit` limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in the newest call applies. */
  rate_limit?: Rate;
  /** `pool` is the pool whose slots the task uses while it runs. */
  pool?: string;
  /** `pool_slots` is the number of pool slots that the task uses. */
  pool_slots?: number;
  /** `link` lists the callbacks that run with the task's result. */
  link?: Canvas[];
  /** `link_error` lists the callbacks that run with the task's error. */
  link_error?: Canvas[];
  /** `ignore_result` stores the task's state but not its result. */
  ignore_result?: boolean;
  /** `result_ttl` is the time for which the finished task is kept. By default, failed tasks are kept for a year. */
  result_ttl?: Duration;
  /** `immutable` keeps a call in a canvas from receiving the previous result. */
  immutable?: boolean;
  /** `version` is the version of the module, instead of the newest. It is fixed when you submit the task. */
  version?: number;
  /** `labels` are your own names and values, by which you can list and revoke tasks. */
  labels?: Record<string, string>;
  /** `headers` are your own values, which are stored with the task. */
  headers?: Record<string, unknown>;
  /** `shadow` is the name that lists and events show instead of the task's name. */
  shadow?: string;
  /** `redact` lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN. */
  redact?: string[];
  /** `expected` lists the error types to mark as expected. Such an error has "expected": true, so that you can leave it out of alerts. */
  expected?: string[];
  /** `stdin` is the form in which a command receives `input`: "raw" passes a string as plain text, and "base64" passes the decoded bytes. */
  stdin?: "json" | "raw" | "base64";
  /** `output` is the form in which a command's stdout becomes the result. With "auto", it is JSON if it is valid JSON, and otherwise text; broken JSON is an error. With "file", the result is null, and stdout can have any bytes. */
  output?: "auto" | "json" | "text" | "base64" | "file";
  /** `latest` continues only in the latest run of the workflow's schedule. */
  latest?: boolean;
  /** `direct` skips only the direct downstream steps. The trigger rules of the other steps apply as usual. */
  direct?: boolean;
}

/** SignIn is the state of a program's sign-in. */
export interface SignIn {
  /** `token` is set once the person has signed in. */
  token?: Token;
  /** `pending` means that the person has not entered the code yet. */
  pending?: boolean;
  /** `slow_down` asks for 5 s more between requests from now on. */
  slow_down?: boolean;
}

/** SignInCode is the body of POST /v1/signin. */
export interface SignInCode {
  /** `token` is the text of the new token: "wrt_" and at least 43 random characters. */
  token: string;
  /** `code` is what the browser has brought to the program. */
  code?: string;
  /** `user_code` has the 6 digits that the program has shown to the person, who has entered them in the browser. It is required with `code`. */
  user_code?: string;
  /** `device_code` is that of POST /v1/signin/device. */
  device_code?: string;
}

/** SignInOptions says where people sign in. */
export interface SignInOptions {
  /** `provider` is the URL of the OpenID Connect provider. It is empty if people cannot sign in. */
  provider?: string;
}

/** Signal waits for POST /v1/runs/{id}/signals/{name}. */
export interface Signal {
  name: string;
  default?: unknown;
  timeout?: Duration;
  soft_fail?: boolean;
}

/** Size is a number of bytes. In JSON it is an integer; a request can also use a string such as "64MiB" or "1.5GB". */
export type Size = number | string;

/** Solar is a solar event at a location. */
export interface Solar {
  /** "sunrise", "sunset", "solar_noon", "dawn_civil" … */
  event: "dawn_astronomical" | "dawn_nautical" | "dawn_civil" | "sunrise" | "solar_noon" | "sunset" | "dusk_civil" | "dusk_nautical" | "dusk_astronomical";
  latitude: number;
  longitude: number;
}

/** Stack is the response to GET /v1/tasks/{id}/stack. */
export interface Stack {
  /** outermost first */
  frames: StackFrame[];
}

/** StackFrame is a call that has not returned yet. */
export interface StackFrame {
  file: string;
  line: number;
  function: string;
  /** text of the line */
  code: string;
  /** values of the variables, as short texts */
  locals?: Record<string, string>;
}

/** Started is the response to POST /v1/canvas and POST /v1/workflows/{name}/runs without ?wait=, and to requests that control a run. */
export interface Started {
  id: string;
  kind?: "workflow" | "task" | "chain" | "group" | "chord" | "map" | "starmap" | "chunks" | "items";
  state: "queued" | "running" | "success" | "failed" | "cancelled";
  paused?: boolean;
}

/** StateChange changes one key of the key-value state. It has one of value, add and delete. Without them, it only checks if_version. */
export interface StateChange {
  key: string;
  /** `shared` selects a key that all tasks of the namespace share, if the request names a task. */
  shared?: boolean;
  /** any JSON value, at most 64 KiB */
  value?: unknown;
  /** whole number to add to the value, or the value of a new key */
  add?: number;
  delete?: boolean;
  /** `ttl` is the time after which the key expires. With add, it applies to a new key only. */
  ttl?: Duration;
  /** see StateSettings */
  if_version?: number;
}

/** StateEntry is a key of the key-value state with its value. */
export interface StateEntry {
  /** `task` is the name of the task that the key belongs to. It is empty if all tasks of the namespace share the key. */
  task?: string;
  key: string;
  /** `value` is any JSON. Lists leave out values above 1 KiB. */
  value?: unknown;
  /** of the value in bytes */
  size: number;
  /** `version` is higher after each change. Keys that were changed together have the same version. */
  version: number;
  updated_at?: Time;
  expires_at?: Time;
}

export interface StateEntryList {
  items: StateEntry[];
  next_cursor?: string;
}

/** StateSettings is the body of PUT /v1/state/{key}. */
export interface StateSettings {
  /** any JSON value, at most 64 KiB */
  value: unknown;
  /** time after which the key expires; the default is never */
  ttl?: Duration;
  /** `if_version` refuses the change unless the key has this version. 0 means that the key must not exist. */
  if_version?: number;
}

/** StateTransaction is the body of POST /v1/state. Either all changes take effect or none. */
export interface StateTransaction {
  /** 1 to 100 */
  changes: StateChange[];
}

/** Stats is the response to GET /v1/stats: what the tasks of a namespace did over time. Every server has the same numbers, and they survive restarts. */
export interface Stats {
  since: Time;
  until: Time;
  /** `step` is the length of a bucket. It can be longer than requested, because single minutes are kept for only 2 days. */
  step: Duration;
  /** ordered by name */
  groups: StatsGroup[];
}

/** StatsBucket contains the numbers of a period. */
export interface StatsBucket {
  /** start of the period; omitted in a total */
  at?: Time;
  /** accepted tasks */
  submitted: number;
  success: number;
  /** failed tasks, including dead letters */
  failure: number;
  revoked: number;
  /** attempts after which the task was retried */
  retries: number;
  /** tasks that became dead letters */
  dead: number;
  /** `wait_ms` is the time from when a task was ready until its attempt started. */
  wait_ms?: StatsTimes;
  /** `run_ms` is the run time of attempts that ended in the period. */
  run_ms?: StatsTimes;
  /** `busy_ms` is the sum of these run times. Divided by the step, it is the average number of used slots. */
  busy_ms: number;
}

/** StatsGroup contains the numbers of one task, of one queue, or of all tasks. */
export interface StatsGroup {
  /** name of the task or the queue; empty without ?by= */
  name: string;
  /** `total` covers the whole time. */
  total: StatsBucket;
  /** `buckets` are in the order of time. Those in which nothing happened are omitted. */
  buckets: StatsBucket[];
}

/** StatsTimes describes how a time is distributed, in milliseconds. The percentiles are accurate to about 10 %. */
export interface StatsTimes {
  p50: number;
  p95: number;
  max: number;
}

/** Submitted is the response to POST /v1/tasks without ?wait=. */
export interface Submitted {
  id: string;
  /** the id that the client chose */
  client_id?: string;
  state: "pending" | "received" | "started" | "retry" | "success" | "failure" | "revoked" | "skipped" | "upstream_failed" | "deferred" | "removed";
  task?: string;
  queue?: string;
}

/** SystemProblem is something that is wrong with the cluster, or with an object in it. */
export interface SystemProblem {
  /** "error" or "warning" */
  severity: string;
  text: string;
  /** "node", "disk", "worker", "queue", "webhook", "schedule" or "backfill" */
  about: string;
  name: string;
}

/** Task is a task, as GET /v1/tasks/{id} returns it. Lists omit `args`, `arg_names`, `kwargs`, `input`, `argv`, `result`, `labels`, `headers`, `attempts`, and all fields about files, variables and exit codes. Large inputs and results are included like small ones, together with their digest. */
export interface Task {
  id: string;
  /** the id that the client chose */
  client_id?: string;
  /** "MODULE.TASK", or the task's full name */
  task: string;
  /** display name that replaces the task's name */
  shadow?: string;
  /** `arguments` shows the arguments to people, such as `customer_id=4711`. It is redacted and can be shortened. */
  arguments?: string;
  module: string;
  version: number;
  queue: string;
  priority: number;
  state: "pending" | "received" | "started" | "retry" | "success" | "failure" | "revoked" | "skipped" | "upstream_failed" | "deferred" | "removed";
  /** `waits_for` is the reason why a task waits: "time", "slot", "worker" if none serves its queue, "pool NAME", "concurrency_key KEY", "rate_limit", "max_active_tasks", "paused queue", "paused run", "paused cluster", "stopped module" or "stopped namespace". A deferred task that waits for other work has "runs", or "signal NAME, NAME". A received task has "cold start" while its worker prepares the module. */
  waits_for?: string;
  /** `waits_until` is the time at which a deferred task continues at the latest, such as the next check of a sensor. */
  waits_until?: Time;
  /** `unread_signals` lists the names of the signals that the task has not received, oldest first. It stays after the task has ended. */
  unread_signals?: string[];
  /** `ignore_result` is set if the result is not stored. */
  ignore_result?: boolean;
  args?: unknown[];
  /** names of the task's positional parameters, if it has `args` */
  arg_names?: string[];
  kwargs?: Record<string, unknown>;
  input?: unknown;
  input_digest?: string;
  /** the program's arguments, without its name */
  argv?: string[];
  /** `input_files` has the digest for each file of the call. */
  input_files?: Record<string, string>;
  /** names and patterns of the files to keep */
  outputs?: string[];
  /** environment variables of the call */
  env?: Record<string, string>;
  /** the codes that mean success, unless that is only 0 */
  exit_codes?: number[];
  /** `exit_code` is the code with which a finished command has exited. */
  exit_code?: number;
  /** `files` lists the outputs that a successful task has kept, ordered by name. */
  files?: File[];
  result?: unknown;
  result_digest?: string;
  error?: Error;
  /** number of attempts so far, including the current one */
  attempt: number;
  /** number of assignments to a worker that were started, without repeats that cost no delivery */
  delivery: number;
  /** `repeat_count` is the number of times the task was queued again after a lost attempt. Retries do not count. */
  repeat_count?: number;
  /** `repeats` describes the last 20 of these, oldest first. */
  repeats?: Repeat[];
  /** `resumes` is the number of times the task was deferred. */
  resumes?: number;
  created_at: Time;
  /** earliest time at which it can run */
  ready_at?: Time;
  expires_at?: Time;
  started_at?: Time;
  finished_at?: Time;
  /** when the task is deleted */
  removed_at?: Time;
  /** `progress` is the latest progress that the current or last attempt reported, as the task wrote it. It can be missing, because progress is not stored durably. */
  progress?: unknown;
  /** of the last attempt that ended */
  usage?: Usage;
  worker?: string;
  /** `answered_by` is the person who answered the approval, or token:NAME. */
  answered_by?: string;
  /** id of the run that the task belongs to */
  run_id?: string;
  /** id of the task whose failure prevented this one from running */
  cause?: string;
  /** the task is a dead letter */
  dead?: boolean;
  /** `retry_of` is the failed task or dead letter that this task runs again. `retried_as` is the task, or the map, that ran this one again. */
  retry_of?: string;
  retried_as?: string;
  /** a person has dismissed the failure */
  dismissed?: boolean;
  /** `resume_point` is set for a failed durable function. Its retry needs resume or from_start. */
  resume_point?: ResumePoint;
  /** `workflow_run` and `node` name the step to which a failed task belongs. Lists omit them. */
  workflow_run?: string;
  node?: string;
  unique_key?: string;
  /** set while a newer call can replace this one */
  debounce_key?: string;
  fairness_key?: string;
  concurrency_key?: string;
  concurrency_limit?: number;
  pool?: string;
  pool_slots?: number;
  labels?: Record<string, string>;
  /** paths of the arguments that are shown as "***" */
  redact?: string[];
  headers?: Record<string, unknown>;
  /** of the OpenTelemetry trace that the task belongs to */
  trace_id?: string;
  /** page with the trace, if the operator has set --trace-url */
  trace_url?: string;
  log_bytes?: number;
  attempts?: Attempt[];
  /** `history` is set for a durable function that has waited. Lists omit it. */
  history?: TaskHistory;
}

/** TaskHistory lists the sleeps, signals and children of a durable function. */
export interface TaskHistory {
  /** when the function started, before its first wait */
  started_at?: Time;
  /** number of all its waits */
  waits: number;
  /** number of older events that are no longer kept */
  omitted: number;
  /** the last 40, oldest first */
  events: TaskHistoryEvent[];
}

/** TaskHistoryEvent is a wait of a durable function, or the start of some children. */
export interface TaskHistoryEvent {
  /** `kind` is "sleep", "wait_signal", "send_signal", "start_children", "wait_children" or "cancel_child". A wait for several things is named after the one that ended it. */
  kind: string;
  /** when the wait or the children started */
  at: Time;
  /** when the wait ended */
  ended_at?: Time;
  /** `outcome` is "done", "timeout", "cancelled" or "rejected". It is missing if the wait has not ended. */
  outcome?: string;
  /** name of the signal */
  signal?: string;
  /** number of children */
  runs?: number;
  /** the first of them */
  run_id?: string;
}

export interface TaskList {
  items: Task[];
  next_cursor?: string;
}

/** TaskRecord has all that a sandbox needs to repeat an attempt. It contains the secrets that the task has read. */
export interface TaskRecord {
  module: string;
  version: number;
  task: string;
  argv?: string[];
  /** limit in bytes */
  memory: number;
  /** in base64 */
  data: string;
  /** digests of the pieces of a script's code; other tasks run on their module */
  code?: string[];
}

/** TaskRetry is the response to POST /v1/tasks/{id}/retry. The result of a task never changes, so a retry is a new task with the same call. */
export interface TaskRetry {
  /** id of the new task */
  id: string;
  /** id of the failed task */
  retry_of: string;
  state: string;
  /** `module` and `version` name the code that the retry runs. */
  module?: string;
  version?: number;
  /** `run_id` and `nodes` are set for a task of a workflow run. Its step runs again with everything downstream, and `id` is the step's next task. */
  run_id?: string;
  nodes?: string[];
}

/** TaskUpdate is a piece of log, a progress report or the end of a task, as the data of a server-sent event of GET /v1/tasks/{id}/logs?follow=true. The name of the event says which fields are set. Its id is the position after it. */
export interface TaskUpdate {
  attempt?: number;
  /** "log": a piece of the task's log */
  text?: string;
  /** "progress": the latest progress, as the task reported it */
  progress?: unknown;
  /** "end": final state of the task */
  state?: "pending" | "received" | "started" | "retry" | "success" | "failure" | "revoked" | "skipped" | "upstream_failed" | "deferred" | "removed";
}

/** Throttle accepts at most one call with the same key per interval `every`. The server refuses further calls. */
export interface Throttle {
  /** `key` rejects the call if another one with the same key was accepted recently. */
  key: string;
  /** `every` is the interval in which one call with the throttle key is accepted. */
  every: Duration;
}

/** Time is a point in time, written as RFC 3339 in UTC with nanoseconds. A date without a time means midnight in UTC, and is written as a date again. */
export type Time = string;

/** Token is an access token, without its text. */
export interface Token {
  id: string;
  name: string;
  /** `role` is viewer, submitter, developer, operator, namespace_admin, cluster_admin or metrics. */
  role: string;
  /** `rights` are those that the token has in addition to its role. */
  rights?: string[];
  /** `namespaces` are those that the token gives access to; ["*"] means all. */
  namespaces: string[];
  /** `person` means that somebody has signed in, so the name is verified. Only such tokens can have `more_roles` in addition to `role`. */
  person?: boolean;
  more_roles?: GivenRole[];
  /** the person, or token:NAME, that created it */
  created_by?: string;
  created_at: Time;
  expires_at?: Time;
  /** `last_used_at` can be up to 10 minutes old. */
  last_used_at?: Time;
}

export interface TokenList {
  items: Token[];
  next_cursor?: string;
}

/** TokenRotation is the body of POST /v1/tokens/admin/rotate. */
export interface TokenRotation {
  /** `token` is the new token: "wrt_" and at least 43 random characters. */
  token: string;
}

/** TokenSettings is the body of POST /v1/tokens. */
export interface TokenSettings {
  /** `token` is the text of the new token: "wrt_" and at least 43 random characters. The cluster stores only its SHA-256. */
  token: string;
  /** `name` tells people who uses the token: up to 128 of A-Z, a-z, 0-9 and _.:@+- */
  name: string;
  /** `role` is viewer, submitter, developer, operator, namespace_admin, cluster_admin or metrics. */
  role: string;
  /** `rights` adds upload, connections or records to the rights of the role. */
  rights?: string[];
  /** `namespaces` are those that the token gives access to; ["*"] means all. The roles cluster_admin and metrics always have access to all. */
  namespaces?: string[];
  /** `expires` is a duration, or the time from which the token no longer works. */
  expires?: Expires;
}

/** Transfer is the body of POST /v1/cluster/transfer. Without `to`, the leader chooses its successor. */
export interface Transfer {
  to?: string;
}

/** Usage contains the resources that an attempt used. */
export interface Usage {
  wall_ms: number;
  cpu_ms: number;
  memory_bytes: number;
}

/** Variable is a value that every task in its namespace can read. */
export interface Variable {
  key: string;
  value: unknown;
  description?: string;
  version: number;
  updated_at?: Time;
}

export interface VariableList {
  items: Variable[];
  next_cursor?: string;
}

/** VariableSettings is the body of PUT /v1/variables/{key}. */
export interface VariableSettings {
  /** any JSON value, at most 64 KiB */
  value: unknown;
  description?: string;
}

/** Wait waits for a duration or until a time. */
export interface Wait {
  for?: Duration;
  /** a time, or an expression that returns one */
  until?: string;
}

/** WaitGroup contains the waiting tasks of a queue that wait for the same thing. */
export interface WaitGroup {
  /** `reason` is that of the tasks, without the name of a pool or key: see `waits_for`. */
  reason: string;
  /** of the pool, the key, or the queue or task with the rate limit */
  name?: string;
  /** omitted if the tasks are in several queues */
  queue?: string;
  count: number;
  /** when the first of them was ready */
  since?: Time;
  /** `clears_in` is the time that the rate limit needs for all of them. */
  clears_in?: Duration;
  text: string;
}

/** Webhook is the state of a webhook, as GET /v1/webhooks/{name} returns it. */
export interface Webhook {
  name: string;
  version: number;
  url: string;
  /** connection for sending e-mail */
  connection?: string;
  events: string[];
  tasks?: string;
  queues?: string[];
  labels?: Record<string, string>;
  /** the webhook has a secret */
  signed: boolean;
  /** names of the headers */
  headers?: string[];
  active: boolean;
  /** reason why it was stopped; to start it again, update the webhook */
  disabled?: string;
  timeout: Duration;
  max_attempts: number;
  max_age: Duration;
  concurrency: number;
  /** events that still have to be delivered */
  pending: number;
  /** events that the receiver has accepted */
  delivered: number;
  /** events that the receiver did not accept */
  given_up: number;
  /** events dropped because more than 100,000 were pending */
  dropped: number;
  updated_at?: Time;
}

/** WebhookDelivery is one attempt to deliver an event. */
export interface WebhookDelivery {
  /** id of the event, INDEX-N */
  event: string;
  type: string;
  attempt: number;
  /** "delivered", "failed" or "given_up" */
  state: string;
  at: Time;
  took_ms: number;
  /** of HTTP or SMTP; omitted without a response */
  status?: number;
  error?: string;
}

export interface WebhookDeliveryList {
  items: WebhookDelivery[];
  next_cursor?: string;
}

export interface WebhookList {
  items: Webhook[];
  next_cursor?: string;
}

/** WebhookSettings is the body of PUT /v1/webhooks/{name}. */
export interface WebhookSettings {
  /** `url` receives the events by POST. For e-mail, it is "mailto:" and a list of addresses, such as mailto:ops@example.com. */
  url: string;
  /** `connection` names a connection of type smtp for sending e-mail. */
  connection?: string;
  /** `events` lists event types such as "task.failure", or prefixes that end with a dot, such as "run.". */
  events: string[];
  /** pattern for "MODULE.TASK", with *; filters only events of tasks */
  tasks?: string;
  /** filters only events of tasks */
  queues?: string[];
  /** `labels` selects events of tasks and runs that have all of these labels. */
  labels?: Record<string, string>;
  /** `secret` signs each delivery. It is "whsec_" and base64, or any text of 16 to 256 bytes. To replace it, separate the new and the old one by a space: then each delivery has both signatures. Responses never contain it. If it is omitted, the webhook keeps its secret; "" removes it. */
  secret?: string;
  /** `headers` are added to each delivery. Responses never contain their values. If they are omitted, the webhook keeps its headers; {} removes them. The value "***" keeps a single header. */
  headers?: Record<string, string>;
  /** false stops deliveries; the default is true */
  active?: boolean;
  /** of an attempt; the default is 10s, for e-mail 30s */
  timeout?: Duration;
  /** the event is then given up; the default 0 allows as many as fit into max_age */
  max_attempts?: number;
  /** age at which an event is given up; the default is 24h */
  max_age?: Duration;
  /** `concurrency` is the maximum number of concurrent deliveries. More than 1, the default, can change the order of events. For e-mail, it is the maximum number of events in one message, 100 by default. */
  concurrency?: number;
}

/** Worker is the open session of a worker, or the last one of a lost worker. */
export interface Worker {
  /** id of its node */
  id: string;
  session: string;
  /** if empty, the worker serves all queues */
  queues: string[];
  /** if empty, the worker serves all namespaces */
  namespaces?: string[];
  labels: string[];
  /** maximum number of concurrent attempts */
  concurrency: number;
  prefetch: number;
  /** assigned tasks that have not ended */
  outstanding: number;
  /** `limit` overrides the concurrency that the worker was started with; 0 means no override. */
  limit?: number;
  /** `max_concurrency` is the highest possible concurrency: --max-concurrency, or the number that fits into --memory. */
  max_concurrency?: number;
  /** `drained` reports whether the worker gets no new tasks until it is resumed. */
  drained?: boolean;
  /** "ready", "silent", "draining", "drained" or "lost" */
  state: "ready" | "silent" | "draining" | "drained" | "lost";
  connected_at: Time;
  /** `lost_at` is the time at which the worker was lost. Lists contain lost workers for a day, or until they return. */
  lost_at?: Time;
  /** `missing_layers` lists essential sandbox layers that the worker's system lacks, such as "seccomp". Such a worker runs with --allow-weak-sandbox or not on Linux. */
  missing_layers?: string[];
  /** of all processors together */
  cpu_percent?: number;
  /** used by all processes */
  memory_bytes?: number;
  /** on the disk with the data of the node */
  disk_free_bytes?: number;
  disk_total_bytes?: number;
}

/** WorkerLimit is the body of POST /v1/workers/{id}/concurrency. */
export interface WorkerLimit {
  /** 0 restores the concurrency that the worker was started with */
  limit: number | null;
}

export interface WorkerList {
  items: Worker[];
  next_cursor?: string;
}

/** Workflow is one version of a workflow, as GET /v1/workflows/{name} returns it. */
export interface Workflow {
  name: string;
  /** 0 in the response to a dry run */
  version: number;
  description?: string;
  tags?: string[];
  /** starts no more runs */
  paused?: boolean;
  /** module that contains the workflow */
  module?: string;
  /** `definition` is the definition from the PUT request. Lists omit it. */
  definition?: unknown;
  /** number of steps */
  task_count: number;
  /** `upstream` lists the upstream steps of each step that has some, by name. Callbacks are steps, too. Lists of workflows omit it, and so does a workflow for which it would exceed 4 MiB. */
  upstream?: Record<string, string[]>;
  created_at?: Time;
  /** `in_use_by` counts the unfinished runs of this version. */
  in_use_by?: number;
  /** `running` counts the running runs, `queued` those that wait because of max_active_runs. */
  running?: number;
  queued?: number;
  /** `next_fires` lists the next ticks of its schedule. */
  next_fires?: Time[];
  /** `versions` lists the existing versions in ascending order. Lists of workflows omit it. */
  versions?: number[];
}

/** WorkflowChange is one field that differs. `old` is omitted if the field was added, `new` if it was removed. */
export interface WorkflowChange {
  /** such as "tasks.load.retry.max" */
  path: string;
  old?: unknown;
  new?: unknown;
}

/** WorkflowDefinition is the body of PUT /v1/workflows/{name}. Only `tasks` is required. */
export interface WorkflowDefinition {
  /** if set, it must be the name in the path */
  name?: string;
  description?: string;
  tags?: string[];
  /** `params` is the JSON Schema of a run's parameters. Its defaults fill in missing ones. */
  params?: Record<string, unknown>;
  /** `schedule` starts runs automatically. It is the definition of a schedule without what it runs. */
  schedule?: WorkflowSchedule;
  /** further runs are queued; the default is no limit */
  max_active_runs?: number;
  /** concurrent tasks of one run; the default is no limit */
  max_active_tasks?: number;
  /** `pause_after_failures` is the number of consecutive failed runs after which the workflow is paused. The default is never. */
  pause_after_failures?: number;
  /** a run that takes longer fails */
  timeout?: Duration;
  /** a run that takes longer calls on_deadline and continues */
  deadline?: Duration;
  /** time for which finished runs are kept; the default is 30d */
  run_ttl?: Duration;
  /** These tasks are called when a run has ended with success or failure, or misses its deadline. */
  on_success?: Call[];
  on_failure?: Call[];
  on_deadline?: Call[];
  /** `run_state` selects which failed steps make the run fail. With "any_failed", all steps do, unless they have allow_failure. With "leaves", only steps without downstream steps do, as in Airflow. */
  run_state?: "any_failed" | "leaves";
  /** the first failure ends the run */
  fail_fast?: boolean;
  /** `share_files` lets each step see the files that earlier steps of its run have written. */
  share_files?: boolean;
  priority_rule?: "absolute" | "downstream" | "upstream";
  /** options for all steps */
  defaults?: WorkflowGroup;
  /** groups by path, such as "load.eu" */
  groups?: Record<string, WorkflowGroup>;
  tasks: WorkflowNodes;
}

/** WorkflowDiff lists the differences between two versions of a workflow. */
export interface WorkflowDiff {
  name: string;
  from: number;
  to: number;
  changes: WorkflowChange[];
}

/** WorkflowGroup sets options for the steps of a group and its nested groups, unless they set them themselves. */
export interface WorkflowGroup {
  description?: string;
  /** steps and groups that all its steps wait for */
  after?: string[];
  trigger_rule?: "all_success" | "all_failed" | "all_done" | "all_done_min_one_success" | "all_skipped" | "one_success" | "one_failed" | "one_done" | "none_failed" | "none_failed_min_one_success" | "none_skipped" | "always";
  allow_failure?: boolean;
  depends_on_past?: boolean;
  wait_for_downstream?: boolean;
  wait_for_past?: boolean;
  /** `argv` lists the arguments for a command after its own name, such as ["--width", "80"]. They can have 32 KiB in total. An empty list overrides the module's default. In workflows, they can contain expressions. */
  argv?: string[];
  /** `outputs` lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing. */
  outputs?: string[];
  /** `env` lists the environment variables of a command. They can have 32 KiB in total. */
  env?: Record<string, string>;
  /** `exit_codes` lists the exit codes with which a command succeeds. */
  exit_codes?: number[];
  /** `queue` is the queue in which the task waits. */
  queue?: string;
  /** `priority` is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute. */
  priority?: number;
  /** `expires` is the latest start. After it, the task is revoked with the error type "expired". */
  expires?: Expires;
  /** `timeout` is the time limit of one attempt. The value "max" means the longest one that the cluster allows. */
  timeout?: Duration;
  /** `soft_timeout` is the time after which an attempt is asked to finish. It must be less than `timeout`. */
  soft_timeout?: Duration;
  /** `cpu_timeout` is the CPU time limit of one attempt. Time spent waiting does not count. */
  cpu_timeout?: Duration;
  /** `total_timeout` is the time limit of the whole task, including its waits and retries. It counts from the time at which the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout. */
  total_timeout?: Duration;
  /** `memory` is the memory limit of one attempt; Python tasks get 512MiB unless you set it. */
  memory?: Size;
  /** `retry` is the number of retries, or a policy that says when a failed attempt is repeated. */
  retry?: Retry;
  /** `ack` is the moment to acknowledge the task; "early" runs it at most once. If the worker of such a task is lost, the task fails with the error type "worker_lost". */
  ack?: "late" | "early";
  /** `max_deliveries` is the number of lost workers or sandboxes after which the task becomes a dead letter. */
  max_deliveries?: number;
  /** `concurrency_key` limits how many tasks with the same key run concurrently. A string is a key with a limit of 1. */
  concurrency_key?: ConcurrencyKey;
  /** `fairness_key` is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does not delay the others. */
  fairness_key?: string;
  /** `rate_limit` limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in the newest call applies. */
  rate_limit?: Rate;
  /** `pool` is the pool whose slots the task uses while it runs. */
  pool?: string;
  /** `pool_slots` is the number of pool slots that the task uses. */
  pool_slots?: number;
  /** `link` lists the callbacks that run with the task's result. */
  link?: Canvas[];
  /** `link_error` lists the callbacks that run with the task's error. */
  link_error?: Canvas[];
  /** `ignore_result` stores the task's state but not its result. */
  ignore_result?: boolean;
  /** `result_ttl` is the time for which the finished task is kept. By default, failed tasks are kept for a year. */
  result_ttl?: Duration;
  /** `labels` are your own names and values, by which you can list and revoke tasks. */
  labels?: Record<string, string>;
  /** `redact` lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN. */
  redact?: string[];
  /** `expected` lists the error types to mark as expected. Such an error has "expected": true, so that you can leave it out of alerts. */
  expected?: string[];
  /** `stdin` is the form in which a command receives `input`: "raw" passes a string as plain text, and "base64" passes the decoded bytes. */
  stdin?: "json" | "raw" | "base64";
  /** `output` is the form in which a command's stdout becomes the result. With "auto", it is JSON if it is valid JSON, and otherwise text; broken JSON is an error. With "file", the result is null, and stdout can have any bytes. */
  output?: "auto" | "json" | "text" | "base64" | "file";
}

export interface WorkflowList {
  items: Workflow[];
  next_cursor?: string;
}

/** WorkflowNode is a step of a workflow: a call or one of the other kinds, and the conditions for running it. Every kind can have the options of a call. */
export interface WorkflowNode {
  /** "MODULE.TASK" */
  task?: string;
  /** positional arguments */
  args?: unknown[];
  /** keyword arguments */
  kwargs?: Record<string, unknown>;
  /** any JSON value, including null, instead of `args` and `kwargs` */
  input?: unknown;
  /** `argv` lists the arguments for a command after its own name, such as ["--width", "80"]. They can have 32 KiB in total. An empty list overrides the module's default. In workflows, they can contain expressions. */
  argv?: string[];
  /** `files` are the files that the task finds in /tmp, as names with the digests of blobs. A command also receives the one named "stdin" as its stdin. */
  files?: Record<string, string>;
  /** `outputs` lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing. */
  outputs?: string[];
  /** `env` lists the environment variables of a command. They can have 32 KiB in total. */
  env?: Record<string, string>;
  /** `exit_codes` lists the exit codes with which a command succeeds. */
  exit_codes?: number[];
  /** `queue` is the queue in which the task waits. */
  queue?: string;
  /** `priority` is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute. */
  priority?: number;
  /** `countdown` is the delay before the task starts, such as 30s. */
  countdown?: Duration;
  /** `eta` is the earliest start, such as 2026-01-31T09:30:00Z. It cannot be combined with `countdown`. */
  eta?: Time;
  /** `expires` is the latest start. After it, the task is revoked with the error type "expired". */
  expires?: Expires;
  /** `timeout` is the time limit of one attempt. The value "max" means the longest one that the cluster allows. */
  timeout?: Duration;
  /** `soft_timeout` is the time after which an attempt is asked to finish. It must be less than `timeout`. */
  soft_timeout?: Duration;
  /** `cpu_timeout` is the CPU time limit of one attempt. Time spent waiting does not count. */
  cpu_timeout?: Duration;
  /** `total_timeout` is the time limit of the whole task, including its waits and retries. It counts from the time at which the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout. */
  total_timeout?: Duration;
  /** `memory` is the memory limit of one attempt; Python tasks get 512MiB unless you set it. */
  memory?: Size;
  /** `retry` is the number of retries, or a policy that says when a failed attempt is repeated. */
  retry?: Retry;
  /** `ack` is the moment to acknowledge the task; "early" runs it at most once. If the worker of such a task is lost, the task fails with the error type "worker_lost". */
  ack?: "late" | "early";
  /** `max_deliveries` is the number of lost workers or sandboxes after which the task becomes a dead letter. */
  max_deliveries?: number;
  /** `id` is an id of your choice for the task, with up to 255 printable ASCII characters and without "/". All requests accept it instead of the task's own id. */
  id?: string;
  /** `idempotency_key` makes the call safe to repeat: for 24 hours, the same key returns the same task. The header Idempotency-Key overrides it. */
  idempotency_key?: string;
  /** `unique_key` rejects the call while an unfinished task has the same key. */
  unique_key?: string;
  /** `concurrency_key` limits how many tasks with the same key run concurrently. A string is a key with a limit of 1. */
  concurrency_key?: ConcurrencyKey;
  /** `fairness_key` is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does not delay the others. */
  fairness_key?: string;
  /** `debounce` delays the call, and lets a newer call with the same key replace it. */
  debounce?: Debounce;
  /** `throttle` accepts one call with the same key per interval. */
  throttle?: Throttle;
  /** `rate_limit` limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in the newest call applies. */
  rate_limit?: Rate;
  /** `pool` is the pool whose slots the task uses while it runs. */
  pool?: string;
  /** `pool_slots` is the number of pool slots that the task uses. */
  pool_slots?: number;
  /** `link` lists the callbacks that run with the task's result. */
  link?: Canvas[];
  /** `link_error` lists the callbacks that run with the task's error. */
  link_error?: Canvas[];
  /** `ignore_result` stores the task's state but not its result. */
  ignore_result?: boolean;
  /** `result_ttl` is the time for which the finished task is kept. By default, failed tasks are kept for a year. */
  result_ttl?: Duration;
  /** `immutable` keeps a call in a canvas from receiving the previous result. */
  immutable?: boolean;
  /** `version` is the version of the module, instead of the newest. It is fixed when you submit the task. */
  version?: number;
  /** `labels` are your own names and values, by which you can list and revoke tasks. */
  labels?: Record<string, string>;
  /** `headers` are your own values, which are stored with the task. */
  headers?: Record<string, unknown>;
  /** `shadow` is the name that lists and events show instead of the task's name. */
  shadow?: string;
  /** `redact` lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN. */
  redact?: string[];
  /** `expected` lists the error types to mark as expected. Such an error has "expected": true, so that you can leave it out of alerts. */
  expected?: string[];
  /** `stdin` is the form in which a command receives `input`: "raw" passes a string as plain text, and "base64" passes the decoded bytes. */
  stdin?: "json" | "raw" | "base64";
  /** `output` is the form in which a command's stdout becomes the result. With "auto", it is JSON if it is valid JSON, and otherwise text; broken JSON is an error. With "file", the result is null, and stdout can have any bytes. */
  output?: "auto" | "json" | "text" | "base64" | "file";
  /** One of these fields replaces the task. */
  map?: DynamicMap;
  branch?: Branch;
  short_circuit?: ShortCircuit;
  sensor?: Sensor;
  wait?: Wait;
  approve?: Approval;
  signal?: Signal;
  workflow?: ChildWorkflow;
  loop?: Loop;
  description?: string;
  /** steps and groups that it waits for */
  after?: string[];
  /** `when` is an expression that is evaluated after `trigger_rule` allows the step to run. If it is false, the step is skipped. */
  when?: string;
  /** one of Airflow's names; the default is "all_success" */
  trigger_rule?: "all_success" | "all_failed" | "all_done" | "all_done_min_one_success" | "all_skipped" | "one_success" | "one_failed" | "one_done" | "none_failed" | "none_failed_min_one_success" | "none_skipped" | "always";
  /** path such as "load.eu" */
  group?: string;
  setup?: boolean;
  /** names of the setup steps */
  teardown_of?: string[];
  /** `allow_failure` declares that the workflow handles a failure of this step, so that it does not fail the run. Downstream steps still see the step as failed, and need a trigger rule such as "all_done" or "one_failed" to run. */
  allow_failure?: boolean;
  /** `depends_on_past` delays the step until it has succeeded or was skipped in the previous run. `wait_for_downstream` also waits for its direct downstream steps there. If one of them has failed, the step ends as upstream_failed. With `wait_for_past`, it waits instead until somebody clears or marks the failed one. */
  depends_on_past?: boolean;
  wait_for_downstream?: boolean;
  wait_for_past?: boolean;
  /** `deadline` is counted from the start of the run. A step that misses it causes the event task.late and continues. */
  deadline?: Duration;
  /** assets that it produces: its success sends an event for each */
  outlets?: string[];
  /** assets that it reads; for information only */
  inlets?: string[];
}

/** WorkflowNodes lists the steps of a workflow. In JSON it is an object with the names as keys. Their order is kept. */
export type WorkflowNodes = Record<string, WorkflowNode>;

export type WorkflowSchedule = string | { cron?: string; days?: "either" | "both"; every?: Duration; at?: Time | Time[]; solar?: Solar; next?: Call; assets?: AssetRule; timezone?: string; start?: Time; end?: Time; jitter?: Duration; overlap?: "allow" | "skip" | "buffer" | "cancel"; misfire?: "once" | "skip" | "all"; misfire_grace?: Duration; catchup?: boolean; start_paused?: boolean; params?: Record<string, unknown> };

/** WorkflowStart is the body of POST /v1/workflows/{name}/runs. It can be {} if all parameters have defaults. */
export interface WorkflowStart {
  params?: Record<string, unknown>;
  /** `files` has the digest for each file of the run. Steps read them as run.files. */
  files?: Record<string, string>;
  /** `logical_date` and the data interval have the same meaning as in Airflow. */
  logical_date?: Time;
  data_interval_start?: Time;
  data_interval_end?: Time;
  /** 0 means the newest version */
  version?: number;
  labels?: Record<string, string>;
  note?: string;
  /** `again` is the id of an earlier run of the workflow. The new run copies its parameters, files, dates and labels unless they are set. It uses the newest version or the one in `version`. */
  again?: string;
  /** `rerun_of` is another name for `again`. */
  rerun_of?: string;
  idempotency_key?: string;
}

/** Endpoints lists the endpoints that exchange JSON, with the types of their parameters, bodies and responses. */
export interface Endpoints {
  /** Submit a task */
  "POST /v1/tasks": { query?: { task?: string; wait?: string; reuse_ids?: "true" | "false" | "1" | "0" | ""; consistency?: "stale" | "linearizable" }; body: Call; response: Submitted | Task };
  /** List tasks */
  "GET /v1/tasks": { query?: { state?: string; task?: string; version?: number; queue?: string; worker?: string; label?: string; q?: string; error?: string; cause?: string; open?: "true" | "false" | "1" | "0" | ""; min_duration?: string; since?: string; until?: string; consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: TaskList };
  /** Submit up to 10,000 tasks in one request */
  "POST /v1/tasks/batch": { query?: { reuse_ids?: "true" | "false" | "1" | "0" | ""; consistency?: "stale" | "linearizable" }; body: Call[]; response: Batch };
  /** Revoke a task */
  "POST /v1/tasks/{id}/revoke": { body?: Revoke; response: Submitted };
  /** Send a signal to a task */
  "POST /v1/tasks/{id}/signals/{name}": { body?: unknown; response: Submitted };
  /** Revoke all tasks that match */
  "POST /v1/tasks/revoke": { query?: { consistency?: "stale" | "linearizable" }; body: RevokeMany; response: RevokedMany };
  /** Delete a finished task */
  "DELETE /v1/tasks/{id}": { response: void };
  /** Get a task */
  "GET /v1/tasks/{id}": { query?: { wait?: string; consistency?: "stale" | "linearizable" }; response: Task };
  /** Delete finished tasks that match */
  "POST /v1/tasks/delete": { query?: { consistency?: "stale" | "linearizable" }; body: DeleteTasks; response: Deleted };
  /** Retry a failed task */
  "POST /v1/tasks/{id}/retry": { query?: { consistency?: "stale" | "linearizable" }; body?: RetryOne; response: TaskRetry };
  /** Retry all failed tasks that match */
  "POST /v1/tasks/retry": { query?: { consistency?: "stale" | "linearizable" }; body: RetryMany; response: RetriedMany };
  /** Dismiss failures */
  "POST /v1/tasks/dismiss": { query?: { consistency?: "stale" | "linearizable" }; body: Dismiss; response: Dismissed };
  /** Submit a canvas */
  "POST /v1/canvas": { query?: { wait?: string; reuse_ids?: "true" | "false" | "1" | "0" | ""; consistency?: "stale" | "linearizable" }; body: Canvas; response: Started | Run };
  /** List runs, newest first */
  "GET /v1/runs": { query?: { state?: string; kind?: "workflow" | "task" | "chain" | "group" | "chord" | "map" | "starmap" | "chunks" | "items"; workflow?: string; top_level?: "true" | "false" | "1" | "0" | ""; modules?: "true" | "false" | "1" | "0" | ""; since?: string; until?: string; consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: RunList };
  /** Get a run */
  "GET /v1/runs/{id}": { query?: { wait?: string; consistency?: "stale" | "linearizable" }; response: Run };
  /** Delete a finished run */
  "DELETE /v1/runs/{id}": { response: void };
  /** Delete finished runs that match */
  "POST /v1/runs/delete": { query?: { consistency?: "stale" | "linearizable" }; body: DeleteRuns; response: Deleted };
  /** List the tasks of a run */
  "GET /v1/runs/{id}/tasks": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: RunTaskList };
  /** Cancel a run */
  "POST /v1/runs/{id}/cancel": { response: Started };
  /** Pause a run */
  "POST /v1/runs/{id}/pause": { response: Started };
  /** Resume a paused run */
  "POST /v1/runs/{id}/resume": { response: Started };
  /** Set the note of a workflow run */
  "PUT /v1/runs/{id}/note": { body: RunNote; response: void };
  /** Clear a workflow run */
  "POST /v1/runs/{id}/clear": { body?: Clear; response: Cleared };
  /** Get the state of every step of a workflow run */
  "GET /v1/runs/{id}/states": { query?: { consistency?: "stale" | "linearizable" }; response: RunStates };
  /** List the files of a workflow run */
  "GET /v1/runs/{id}/files": { query?: { consistency?: "stale" | "linearizable" }; response: RunFiles };
  /** Get a step of a workflow run */
  "GET /v1/runs/{id}/tasks/{node}": { query?: { consistency?: "stale" | "linearizable" }; response: RunNode };
  /** Clear a step of a workflow run */
  "POST /v1/runs/{id}/tasks/{node}/clear": { body?: Clear; response: Cleared };
  /** Set the state of a step */
  "POST /v1/runs/{id}/tasks/{node}/mark": { body: Mark; response: Cleared };
  /** Answer an approval */
  "POST /v1/runs/{id}/tasks/{node}/answer": { query?: { approved?: "true" | "false" | "1" | "0" | "" }; body?: unknown; response: Started };
  /** Send a signal to a run */
  "POST /v1/runs/{id}/signals/{name}": { body?: unknown; response: Started };
  /** List workflows */
  "GET /v1/workflows": { query?: { tag?: string; consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: WorkflowList };
  /** Get a workflow */
  "GET /v1/workflows/{name}": { query?: { version?: number; consistency?: "stale" | "linearizable" }; response: Workflow };
  /** Create or update a workflow */
  "PUT /v1/workflows/{name}": { query?: { dry_run?: "true" | "false" | "1" | "0" | "" }; body: WorkflowDefinition; response: Workflow };
  /** Delete a workflow or one of its versions */
  "DELETE /v1/workflows/{name}": { query?: { version?: number }; response: void };
  /** Get the workflow of a run */
  "GET /v1/runs/{id}/workflow": { query?: { consistency?: "stale" | "linearizable" }; response: Workflow };
  /** Compare two versions of a workflow */
  "GET /v1/workflows/{name}/diff": { query?: { from?: number; to?: number; consistency?: "stale" | "linearizable" }; response: WorkflowDiff };
  /** Start a run of a workflow */
  "POST /v1/workflows/{name}/runs": { query?: { wait?: string; consistency?: "stale" | "linearizable" }; body?: WorkflowStart; response: Started | Run };
  /** Pause a workflow */
  "POST /v1/workflows/{name}/pause": { response: Workflow };
  /** Resume a paused workflow */
  "POST /v1/workflows/{name}/resume": { response: Workflow };
  /** Backfill a workflow */
  "POST /v1/workflows/{name}/backfill": { body: BackfillStart; response: Backfill };
  /** List backfills, newest first */
  "GET /v1/backfills": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: BackfillList };
  /** Get a backfill */
  "GET /v1/backfills/{id}": { query?: { consistency?: "stale" | "linearizable" }; response: Backfill };
  /** Pause a backfill */
  "POST /v1/backfills/{id}/pause": { response: Backfill };
  /** Resume a paused backfill */
  "POST /v1/backfills/{id}/resume": { response: Backfill };
  /** Cancel a backfill */
  "POST /v1/backfills/{id}/cancel": { response: Backfill };
  /** Get a durable function's stack */
  "GET /v1/tasks/{id}/stack": { query?: { consistency?: "stale" | "linearizable" }; response: Stack };
  /** Get a failed attempt's record */
  "GET /v1/tasks/{id}/record": { query?: { consistency?: "stale" | "linearizable" }; response: TaskRecord };
  /** List assets */
  "GET /v1/assets": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: AssetList };
  /** Get an asset */
  "GET /v1/assets/{name}": { query?: { consistency?: "stale" | "linearizable" }; response: Asset };
  /** Set the description of an asset */
  "PUT /v1/assets/{name}": { body: AssetSettings; response: Asset };
  /** Delete an asset */
  "DELETE /v1/assets/{name}": { response: void };
  /** Report an asset event */
  "POST /v1/assets/{name}/events": { body?: unknown; response: Asset };
  /** List schedules */
  "GET /v1/schedules": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: ScheduleList };
  /** Get a schedule */
  "GET /v1/schedules/{name}": { query?: { consistency?: "stale" | "linearizable" }; response: Schedule };
  /** Create or update a schedule */
  "PUT /v1/schedules/{name}": { query?: { dry_run?: "true" | "false" | "1" | "0" | "" }; body: ScheduleDefinition; response: Schedule };
  /** Delete a schedule */
  "DELETE /v1/schedules/{name}": { response: void };
  /** Pause a schedule */
  "POST /v1/schedules/{name}/pause": { response: Schedule };
  /** Resume a paused schedule */
  "POST /v1/schedules/{name}/resume": { response: Schedule };
  /** Run a schedule now */
  "POST /v1/schedules/{name}/trigger": { response: Started };
  /** List webhooks */
  "GET /v1/webhooks": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: WebhookList };
  /** Get a webhook */
  "GET /v1/webhooks/{name}": { query?: { consistency?: "stale" | "linearizable" }; response: Webhook };
  /** Create or update a webhook */
  "PUT /v1/webhooks/{name}": { body: WebhookSettings; response: Webhook };
  /** Delete a webhook */
  "DELETE /v1/webhooks/{name}": { response: void };
  /** List delivery attempts */
  "GET /v1/webhooks/{name}/deliveries": { query?: { consistency?: "stale" | "linearizable" }; response: WebhookDeliveryList };
  /** Send a test event */
  "POST /v1/webhooks/{name}/test": { response: Webhook };
  /** List modules */
  "GET /v1/modules": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: ModuleList };
  /** Get a module */
  "GET /v1/modules/{name}": { query?: { version?: number; consistency?: "stale" | "linearizable" }; response: Module };
  /** Delete a module with its workflows and schedules, or one of its versions */
  "DELETE /v1/modules/{name}": { query?: { version?: number; consistency?: "stale" | "linearizable" }; response: void };
  /** Roll back a module */
  "POST /v1/modules/{name}/rollback": { query?: { consistency?: "stale" | "linearizable" }; body: Rollback; response: Module };
  /** Stop a module */
  "POST /v1/modules/{name}/stop": { query?: { consistency?: "stale" | "linearizable" }; response: Module };
  /** Resume a stopped module */
  "POST /v1/modules/{name}/resume": { query?: { consistency?: "stale" | "linearizable" }; response: Module };
  /** List namespaces */
  "GET /v1/namespaces": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: NamespaceList };
  /** Get a namespace with its quotas */
  "GET /v1/namespaces/{name}": { query?: { consistency?: "stale" | "linearizable" }; response: Namespace };
  /** Set the quotas and access of a namespace */
  "PUT /v1/namespaces/{name}": { body: NamespaceSettings; response: Namespace };
  /** Reset the settings of a namespace */
  "DELETE /v1/namespaces/{name}": { response: void };
  /** Stop a namespace */
  "POST /v1/namespaces/{name}/stop": { body?: NamespaceStop; response: Namespace };
  /** Resume a stopped namespace */
  "POST /v1/namespaces/{name}/resume": { response: Namespace };
  /** Upload a blob */
  "PUT /v1/blobs/{digest}": { body: unknown; response: Blob };
  /** Get what needs attention */
  "GET /v1/overview": { query?: { since?: string; until?: string; closed?: "true" | "false" | "1" | "0" | ""; consistency?: "stale" | "linearizable" }; response: Overview };
  /** Get statistics of tasks over time */
  "GET /v1/stats": { query?: { since?: string; until?: string; step?: "1m" | "5m" | "1h" | "6h" | "24h"; by?: "task" | "queue"; task?: string; queue?: string; consistency?: "stale" | "linearizable" }; response: Stats };
  /** List queues */
  "GET /v1/queues": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: QueueList };
  /** Get a queue */
  "GET /v1/queues/{name}": { query?: { consistency?: "stale" | "linearizable" }; response: Queue };
  /** Update a queue */
  "PUT /v1/queues/{name}": { body?: QueueSettings; response: Queue };
  /** Pause a queue */
  "POST /v1/queues/{name}/pause": { response: Queue };
  /** Resume a paused queue */
  "POST /v1/queues/{name}/resume": { response: Queue };
  /** Purge a queue */
  "POST /v1/queues/{name}/purge": { response: Queue };
  /** List a queue's dead-lettered tasks */
  "GET /v1/queues/{name}/dead": { query?: { state?: string; task?: string; since?: string; until?: string; consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: TaskList };
  /** Replay dead-lettered tasks */
  "POST /v1/queues/{name}/dead/replay": { query?: { consistency?: "stale" | "linearizable" }; body?: Replay; response: Replayed };
  /** List pools */
  "GET /v1/pools": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: PoolList };
  /** Get a pool */
  "GET /v1/pools/{name}": { query?: { consistency?: "stale" | "linearizable" }; response: Pool };
  /** Create or update a pool */
  "PUT /v1/pools/{name}": { body: PoolSettings; response: Pool };
  /** Delete a pool */
  "DELETE /v1/pools/{name}": { response: void };
  /** List variables */
  "GET /v1/variables": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: VariableList };
  /** Get a variable */
  "GET /v1/variables/{name}": { query?: { consistency?: "stale" | "linearizable" }; response: Variable };
  /** Create or update a variable */
  "PUT /v1/variables/{name}": { body: VariableSettings; response: Variable };
  /** Delete a variable */
  "DELETE /v1/variables/{name}": { response: void };
  /** List secrets */
  "GET /v1/secrets": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: SecretList };
  /** Get a secret */
  "GET /v1/secrets/{name}": { query?: { consistency?: "stale" | "linearizable" }; response: Secret };
  /** Set a secret */
  "PUT /v1/secrets/{name}": { body: SecretSettings; response: Secret };
  /** Delete a secret */
  "DELETE /v1/secrets/{name}": { response: void };
  /** List connections */
  "GET /v1/connections": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: ConnectionList };
  /** Get a connection */
  "GET /v1/connections/{name}": { query?: { consistency?: "stale" | "linearizable" }; response: Connection };
  /** Create or update a connection */
  "PUT /v1/connections/{name}": { body: ConnectionSettings; response: Connection };
  /** Delete a connection */
  "DELETE /v1/connections/{name}": { response: void };
  /** Test a connection */
  "POST /v1/connections/{name}/test": { query?: { queue?: string; consistency?: "stale" | "linearizable" }; response: ConnectionTest };
  /** List state keys */
  "GET /v1/state": { query?: { task?: string; prefix?: string; consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: StateEntryList };
  /** Change several state keys */
  "POST /v1/state": { query?: { task?: string }; body: StateTransaction; response: void };
  /** Get a state key */
  "GET /v1/state/{key}": { query?: { task?: string; consistency?: "stale" | "linearizable" }; response: StateEntry };
  /** Set a state key */
  "PUT /v1/state/{key}": { query?: { task?: string }; body: StateSettings; response: StateEntry };
  /** Delete a state key */
  "DELETE /v1/state/{key}": { query?: { task?: string }; response: void };
  /** Get the task routes */
  "GET /v1/routes": { query?: { consistency?: "stale" | "linearizable" }; response: Routes };
  /** Replace all task routes */
  "PUT /v1/routes": { body: Routes; response: Routes };
  /** Delete all task routes */
  "DELETE /v1/routes": { response: void };
  /** List workers */
  "GET /v1/workers": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: WorkerList };
  /** Get a worker */
  "GET /v1/workers/{id}": { query?: { consistency?: "stale" | "linearizable" }; response: Worker };
  /** Drain a worker */
  "POST /v1/workers/{id}/drain": { response: Worker };
  /** Resume a drained worker */
  "POST /v1/workers/{id}/resume": { response: Worker };
  /** Set the concurrency of a worker */
  "POST /v1/workers/{id}/concurrency": { body: WorkerLimit; response: Worker };
  /** Get the state of the cluster */
  "GET /v1/cluster": { response: Cluster };
  /** Find out what is wrong */
  "GET /v1/cluster/diagnosis": { query?: { queue?: string }; response: Diagnosis };
  /** Add a node to the cluster */
  "POST /v1/cluster/join": { body: Join; response: Cluster };
  /** Transfer leadership to another node */
  "POST /v1/cluster/transfer": { body?: Transfer; response: Cluster };
  /** Remove a node from the cluster */
  "DELETE /v1/cluster/nodes/{id}": { response: void };
  /** List the keys that encrypt secrets */
  "GET /v1/secrets-keys": { response: SecretsKeys };
  /** Replace the key that encrypts secrets */
  "POST /v1/secrets-keys/rotate": { response: SecretsKeys };
  /** Delete an old key from all servers */
  "DELETE /v1/secrets-keys/{id}": { response: void };
  /** List tokens */
  "GET /v1/tokens": { query?: { consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: TokenList };
  /** Create a token */
  "POST /v1/tokens": { body: TokenSettings; response: Token };
  /** Revoke a token */
  "DELETE /v1/tokens/{id}": { response: void };
  /** List the audit log, newest first */
  "GET /v1/audit": { query?: { q?: string; since?: string; until?: string; consistency?: "stale" | "linearizable"; limit?: number; cursor?: string }; response: AuditRecordList };
  /** Replace the administrator's token */
  "POST /v1/tokens/admin/rotate": { body: TokenRotation; response: void };
  /** Get the name and the roles of the sender */
  "GET /v1/whoami": { response: Identity };
  /** Find out whether people can sign in */
  "GET /v1/signin/provider": { response: SignInOptions };
  /** Complete the sign-in of a program */
  "POST /v1/signin": { body: SignInCode; response: SignIn };
  /** Start a sign-in on another device */
  "POST /v1/signin/device": { response: DeviceSignIn };
  /** Sign out */
  "POST /v1/signout": { response: void };
  /** Check if a backup can be restored */
  "POST /v1/restore/check": { body: RestoreCheck; response: RestoreMissing };
  /** Restore a backup */
  "POST /v1/restore": { body: Restore; response: void };
  /** Resume a restored cluster */
  "POST /v1/cluster/resume": { response: void };
  /** Get this API description */
  "GET /openapi.json": { response: unknown };
}
