"""Types of the HTTP API. To update this file, run: go test ./api -update"""

from __future__ import annotations

from typing import Any, Literal, TypedDict, Union


class _Attempt(TypedDict):
    number: int


class Attempt(_Attempt, total=False):
    """Attempt is one finished attempt."""

    worker: str
    started_at: Time
    finished_at: Time
    error: Error
    usage: Usage
    log_bytes: int
    progress: Any
    """`progress` is the last progress that the attempt reported, if it was at most 4 KiB."""


class _Call(TypedDict):
    task: str
    """`MODULE.TASK`"""


class Call(_Call, total=False):
    """Call submits one task. Only `task` is required. An option that is missing, null or an empty string is unset, so its default applies. False, 0 and an empty list are values, and override a default."""

    args: list[Any]
    """positional arguments"""
    kwargs: dict[str, Any]
    """keyword arguments"""
    input: Any
    """any JSON value, including null, instead of `args` and `kwargs`"""
    argv: list[str]
    """`argv` lists the arguments for a command after its own name, such as [`--width`, `80`]. They can have 32 KiB in total. An empty list overrides the module's default. In workflows, they can contain expressions."""
    files: dict[str, str]
    """`files` are the files that the task finds in /tmp, as names with the digests of blobs. A command also receives the one named `stdin` as its stdin."""
    outputs: list[str]
    """`outputs` lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing."""
    env: dict[str, str]
    """`env` lists the environment variables of a command. They can have 32 KiB in total."""
    exit_codes: list[int]
    """`exit_codes` lists the exit codes with which a command succeeds."""
    queue: str
    """`queue` is the queue in which the task waits."""
    priority: int
    """`priority` is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute."""
    countdown: Duration
    """`countdown` is the delay before the task starts, such as 30s."""
    eta: Time
    """`eta` is the earliest start, such as 2026-01-31T09:30:00Z. It cannot be combined with `countdown`."""
    expires: Expires
    """`expires` is the latest start. After it, the task is revoked with the error type `expired`."""
    timeout: Duration
    """`timeout` is the time limit of one attempt. The value `max` means the longest one that the cluster allows."""
    soft_timeout: Duration
    """`soft_timeout` is the time after which an attempt is asked to finish. It must be less than `timeout`."""
    cpu_timeout: Duration
    """`cpu_timeout` is the CPU time limit of one attempt. Time spent waiting does not count."""
    total_timeout: Duration
    """`total_timeout` is the time limit of the whole task, including its waits and retries. It counts from the time at which the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout."""
    memory: Size
    """`memory` is the memory limit of one attempt; Python tasks get 512MiB unless you set it."""
    retry: Retry
    """`retry` is the number of retries, or a policy that says when a failed attempt is repeated."""
    ack: Literal["late", "early"]
    """`ack` is the moment to acknowledge the task; `early` runs it at most once. If the worker of such a task is lost, the task fails with the error type `worker_lost`."""
    max_deliveries: int
    """`max_deliveries` is the number of lost workers or sandboxes after which the task becomes a dead letter."""
    id: str
    """`id` is an id of your choice for the task, with up to 255 printable ASCII characters and without `/`. All requests accept it instead of the task's own id."""
    idempotency_key: str
    """`idempotency_key` makes the call safe to repeat: for 24 hours, the same key returns the same task. The header Idempotency-Key overrides it."""
    unique_key: str
    """`unique_key` rejects the call while an unfinished task has the same key."""
    concurrency_key: ConcurrencyKey
    """`concurrency_key` limits how many tasks with the same key run concurrently. A string is a key with a limit of 1."""
    fairness_key: str
    """`fairness_key` is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does not delay the others."""
    debounce: Debounce
    """`debounce` delays the call, and lets a newer call with the same key replace it."""
    throttle: Throttle
    """`throttle` accepts one call with the same key per interval."""
    rate_limit: Rate
    """`rate_limit` limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in the newest call applies."""
    pool: str
    """`pool` is the pool whose slots the task uses while it runs."""
    pool_slots: int
    """`pool_slots` is the number of pool slots that the task uses."""
    link: list[Canvas]
    """`link` lists the callbacks that run with the task's result."""
    link_error: list[Canvas]
    """`link_error` lists the callbacks that run with the task's error."""
    ignore_result: bool
    """`ignore_result` stores the task's state but not its result."""
    result_ttl: Duration
    """`result_ttl` is the time for which the finished task is kept. By default, failed tasks are kept for a year."""
    immutable: bool
    """`immutable` keeps a call in a canvas from receiving the previous result."""
    version: int
    """`version` is the version of the module, instead of the newest. It is fixed when you submit the task."""
    labels: dict[str, str]
    """`labels` are your own names and values, by which you can list and revoke tasks."""
    headers: dict[str, Any]
    """`headers` are your own values, which are stored with the task."""
    shadow: str
    """`shadow` is the name that lists and events show instead of the task's name."""
    redact: list[str]
    """`redact` lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN."""
    expected: list[str]
    """`expected` lists the error types to mark as expected. Such an error has `expected`: true, so that you can leave it out of alerts."""
    stdin: Literal["json", "raw", "base64"]
    """`stdin` is the form in which a command receives `input`: `raw` passes a string as plain text, and `base64` passes the decoded bytes."""
    output: Literal["auto", "json", "text", "base64", "file"]
    """`output` is the form in which a command's stdout becomes the result. With `auto`, it is JSON if it is valid JSON, and otherwise text; broken JSON is an error. With `file`, the result is null, and stdout can have any bytes."""


Canvas = Union["Call", dict[str, Any]]
"""Canvas combines tasks, as in Celery. It is a signature if Call is set, otherwise one of Chain, Group, Chord, Map, Starmap and Chunks. Link, LinkError and Labels apply to the whole canvas; a signature has them in its Call."""


class Clear(TypedDict, total=False):
    """Clear selects which steps of a run to clear, in addition to the step in the path."""

    upstream: bool
    downstream: bool
    """the default is true"""
    failed_only: bool
    """`failed_only` clears only steps without success, and only such items of a map."""
    items: list[int]
    """`items` clears single items of a map, by index from 0. The other items keep their results."""
    all_items: bool
    """`all_items` repeats all items of a map that failed. By default, only items without success run again."""
    past: bool
    """`past` and `future` also clear the steps in earlier and later runs of the workflow, by logical date."""
    future: bool
    dry_run: bool
    """list the steps without clearing them"""
    version: int
    """`version` is the version of the workflow's module with which the run continues. The default is the current one."""


class _Cleared(TypedDict):
    id: str
    state: Literal["queued", "running", "success", "failed", "cancelled"]
    """state of the run"""
    nodes: list[str]
    """steps that were cleared or marked, in the order of the graph"""


class Cleared(_Cleared, total=False):
    """Cleared is the response to a Clear or a Mark."""

    runs: list[str]
    """`runs` lists the other runs in which steps were cleared or marked, by logical date."""
    items: dict[str, int]
    """`items` counts, by step, the tasks of maps that run again if their lists are unchanged."""
    module: str
    """`module` and `version` name the code with which the run continues after a clear, if the workflow belongs to a module. All other modules have their current versions."""
    version: int


class _Cluster(TypedDict):
    leader: str
    """id of a node; empty while there is no leader"""
    term: int
    index: int
    """last log index that the responding node has applied"""
    node: str
    """id of the responding node"""
    nodes: list[Node]


class Cluster(_Cluster, total=False):
    """Cluster lists the nodes of the cluster and its leader."""

    state_machine_version: int
    """`state_machine_version` is the version that the cluster runs. The leader raises it once all servers support a newer one."""
    isolated_entries: list[IsolatedEntry]
    """`isolated_entries` lists log entries with a part that made the state machine panic and was skipped, oldest first. Please report them."""


ConcurrencyKey = Union[str, dict[str, Any]]
"""ConcurrencyKey allows at most `limit` tasks with the same key to run concurrently. In JSON, a string is a key with a limit of 1."""


class _Debounce(TypedDict):
    key: str
    """`key` replaces a waiting call that has the same key."""
    wait: Duration
    """`wait` is the time to wait for a newer call with the debounce key."""


class Debounce(_Debounce, total=False):
    """Debounce delays a call by `wait`. A newer call with the same key replaces it and restarts the delay, up to `max_wait` after the first call."""

    max_wait: Duration
    """`max_wait` is the longest time to wait after the first call with the debounce key."""


class Dismiss(TypedDict, total=False):
    """Dismiss is the body of POST /v1/tasks/dismiss. It needs either `ids` or `cause`."""

    ids: list[str]
    """of failed tasks, at most 10,000"""
    cause: str
    """from GET /v1/overview"""
    last_at: Time
    """`last_at` omits the failures of the cause after this time, which the person has not seen."""


class Dismissed(TypedDict):
    """Dismissed is the response to POST /v1/tasks/dismiss."""

    dismissed: int
    more: bool
    """other failures can match: repeat the request"""


Duration = Union[str, float]
"""Duration is a length of time of at least 0. In JSON it is a string such as `250ms`, `30s`, `1h30m` or `7d`, or a number of seconds."""


class _Error(TypedDict):
    type: str
    message: str
    """for people; its wording can change"""


class Error(_Error, total=False):
    """Error describes why a task or an attempt failed."""

    reason: str
    """`reason` is a stable code for the exact cause, such as `replacement_failed`. Only errors that the cluster itself finds can have one."""
    details: Any
    """`details` is an object with the values that belong to the reason. If a component's function has returned an err, `value` has it."""
    exit_code: int
    trace: str
    expected: bool
    """`expected` reports whether the call lists the error type as expected."""


class _Event(TypedDict):
    id: str
    """position in the stream, INDEX-N; it only increases"""
    type: str
    """`task.pending`, `task.success`, `run.failed` …"""
    time: Time
    """when the transition was committed, by the cluster's clock"""
    namespace: str
    """namespace of the task, run or schedule"""


class Event(_Event, total=False):
    """Event is one committed transition, as the data of a server-sent event. The name of the server-sent event is `type`, and its id is `id`, which is the same on all nodes."""

    task_id: str
    """id of the task"""
    task: str
    """`MODULE.TASK`"""
    shadow: str
    """display name that replaces the task's name"""
    queue: str
    """queue of the task"""
    run_id: str
    """id of the run, or of the run that the task belongs to"""
    kind: str
    """kind of the run: `chain`, `group` …"""
    schedule: str
    """name of the schedule"""
    state: Literal["pending", "received", "started", "retry", "success", "failure", "revoked", "skipped", "upstream_failed", "deferred", "removed", "running", "failed", "cancelled"]
    """new state of the task or run"""
    attempt: int
    """number of attempts so far, with the current one"""
    error: str
    """error type"""
    subject: str
    """question of an approval, up to 500 bytes"""


Expires = Union[str, float]
"""Expires defines when a task that has not started expires, as Celery's expires: a duration after its submission, or a time. Exactly one field is set."""


class File(TypedDict):
    """File is an output of a task."""

    name: str
    """path below /tmp"""
    size: int
    """in bytes"""
    digest: str
    """with which another call can name the file"""


class _IsolatedEntry(TypedDict):
    index: int
    at: Time


class IsolatedEntry(_IsolatedEntry, total=False):
    """IsolatedEntry is a log entry with a part that made the state machine panic. All servers skip that part."""

    panic: str
    """`panic` is the message of the panic. It is empty if the panic did not happen on the responding node."""
    file: str
    """`file` is the path of that node's copy of the entry, for a bug report."""


class _Node(TypedDict):
    id: str
    role: Literal["all", "server", "worker", ""]
    """`server` or `worker`; `all` is both"""
    state: Literal["leader", "follower", "joining", "unreachable", "left"]
    """`leader`, `follower`, `joining`, `unreachable`, `left`"""
    voter: bool
    http_addr: str
    raft_addr: str


class Node(_Node, total=False):
    """Node is a node of the cluster."""

    version: str
    """of its windrowd binary"""
    index: int
    """last log index that it has applied, as far as known"""
    state_machine_version: int
    """`state_machine_version` is the newest version of the state machine that its windrowd supports."""
    problem: str
    """`problem` explains what is wrong with the server's state: it differs from the majority's, or servers differ and there is no majority."""
    cpu_percent: float
    """of all processors together"""
    memory_bytes: int
    """used by all processes"""
    disk_free_bytes: int
    """on the disk with the data of the node"""
    disk_total_bytes: int


Rate = str
"""Rate allows at most N starts per period Per. In JSON it is `N/s`, `N/m`, `N/h`, or N with another period, such as `1/90m`."""


class Repeat(TypedDict):
    """Repeat is a lost attempt after which the task was queued again. Its side effects may have happened twice."""

    cause: str
    """`cause` is `worker_lost`, `worker_shutdown`, `low_memory`, `sandbox_crashed`, `storage_failed`, or `stopped` if an operator stopped the task's namespace or module."""
    attempt: int
    """number of the attempt"""
    worker: str
    """the worker to which it was assigned"""
    at: Time
    """when the task was queued again"""
    started: bool
    """`started` is true if the attempt is known to have started, and false if it may have."""


class Replay(TypedDict, total=False):
    """Replay is the body of POST /v1/queues/{name}/dead/replay. Without `ids`, it selects all dead letters of the queue, up to `limit`."""

    ids: list[str]
    limit: int


class Replayed(TypedDict):
    """Replayed is the response to a Replay. `replayed`[i] is the new task for the dead letter `ids`[i]. `more` reports that the limit left some dead letters."""

    ids: list[str]
    replayed: list[str]
    more: bool


class _ResumePoint(TypedDict):
    waited: bool
    """GET /v1/tasks/{id}/stack shows its last wait"""
    committed: bool
    """it continues after an exactly_once commit that followed its last wait"""
    started_children: bool
    """the failed attempt has started tasks since that wait"""


class ResumePoint(_ResumePoint, total=False):
    """ResumePoint describes where a failed durable function would continue."""

    until: Time
    """until when it can be resumed; absent if it can only start again"""


class _RetriedMany(TypedDict):
    retried: int
    """number of failed tasks in `ids`"""
    ids: list[str]
    new_ids: list[str]
    """`new_ids` lists the new tasks. Those of workflow runs are not included: `runs` lists the runs whose failed steps run again."""
    runs: list[str]
    more: bool
    """further tasks match: repeat the request"""


class RetriedMany(_RetriedMany, total=False):
    """RetriedMany is the response to a RetryMany."""

    items: int
    """items of maps that run again, selected or not"""
    running: int
    """steps left out because they still run"""


class Retry(TypedDict, total=False):
    """Retry defines whether and when a failed attempt is repeated. In JSON, a number is a policy with only `max`."""

    max: int
    """`max` is the number of times that a failed attempt is retried."""
    backoff: Duration
    """`backoff` is the delay before the first retry."""
    factor: float
    """`factor` is the factor by which the delay grows with each retry."""
    max_backoff: Duration
    """`max_backoff` is the longest delay between retries."""
    jitter: Literal["full", "equal", "none"]
    """`jitter` is the random variation of the delay."""
    on: list[str]
    """`on` lists the error types to retry, instead of all except fatal."""
    not_on: list[str]
    """`not_on` lists the error types that are never retried."""


class RetryMany(TypedDict, total=False):
    """RetryMany is the body of POST /v1/tasks/retry. It selects failed tasks and dead letters that nobody has retried yet, newest first. At least one filter is required."""

    ids: list[str]
    cause: str
    """the cause of a group in GET /v1/overview"""
    task: str
    """`MODULE.TASK`, or `MODULE` for all tasks of a module"""
    queue: str
    labels: dict[str, str]
    """labels that a task must all have"""
    error_type: str
    error: str
    """a part of the error message"""
    since: Expires
    """only tasks that failed after this time, or this long ago"""
    until: Expires
    """only tasks that failed before this time"""
    limit: int
    dry_run: bool
    """list the tasks without retrying them"""
    version: int
    """of the tasks' module; the default is the current one"""
    resume: bool
    """`resume` continues a durable function from its last wait or commit, with the code that it had."""
    from_start: bool
    """`from_start` calls a durable function again from its first line, which repeats its finished steps."""


class RevokeMany(TypedDict, total=False):
    """RevokeMany is the body of POST /v1/tasks/revoke. It selects the tasks to revoke. At least one of `labels`, `queue` and `task` is required."""

    labels: dict[str, str]
    """labels that a task must all have"""
    queue: str
    task: str
    """`MODULE.TASK`, or `MODULE` for all tasks of a module"""
    states: list[str]
    """the default is all states of unfinished tasks"""
    terminate: bool
    """also stop running tasks"""
    limit: int
    """the default and maximum is 10,000"""


class RevokedMany(TypedDict):
    """RevokedMany is the response to a RevokeMany. `more` reports that further tasks match."""

    revoked: int
    more: bool


class _Run(TypedDict):
    id: str
    kind: Literal["workflow", "task", "chain", "group", "chord", "map", "starmap", "chunks", "items"]
    """`workflow`, or for a canvas `task`, `chain`, `group`, `chord`, `map`, `starmap` or `chunks`"""
    state: Literal["queued", "running", "success", "failed", "cancelled"]
    task_count: int
    """`task_count` is the maximum number of tasks in the run."""
    unfinished_nodes: int
    """`unfinished_nodes` is the number of steps that have not finished."""
    created_at: Time


class Run(_Run, total=False):
    """Run is a submitted canvas or a run of a workflow, as GET /v1/runs/{id} returns it. Lists omit `result` and `tasks`."""

    paused: bool
    """starts no more tasks"""
    workflow: str
    version: int
    """version of the workflow; it stays the same during the run"""
    type: str
    """`manual`, `scheduled`, `backfill`, `child` or `asset`"""
    params: Any
    logical_date: Time
    """`logical_date` and the data interval have the same meaning as in Airflow: the run processes the data of this interval."""
    data_interval_start: Time
    data_interval_end: Time
    started_at: Time
    """when the run left the state queued"""
    started_by: str
    """who started it manually: a person, or token:NAME"""
    note: str
    note_by: str
    """the person who wrote the note last, or token:NAME"""
    note_version: int
    """the number of changes of the note"""
    backfill: str
    """backfill that the run belongs to"""
    late: bool
    """the run has missed its deadline"""
    timezone: str
    """of the workflow's current schedule; the default is UTC"""
    cleared: bool
    """steps were retried or marked; if the run had ended, it has started again"""
    rejected: list[str]
    """`rejected` names the approvals that were rejected. The run can still succeed. Finished runs of up to 1,000 tasks have it, in lists with ?modules=true."""
    events: list[RunEvent]
    """`events` lists the asset events that triggered the run, oldest first."""
    upstream: dict[str, list[str]]
    """`upstream` lists the upstream steps of each step that has some, by name. A run with more than 1,000 tasks omits it."""
    result: Any
    """`result` is the list of results of a group or a map, otherwise the result of the last task. If it exceeds the size limit of a value, it is omitted and `result_too_large` is true. Read the results of the tasks instead."""
    result_too_large: bool
    error: Error
    """`error` is the error of the first task whose failure made the run fail. `cause` is the id of that task."""
    cause: str
    failed_node: str
    """`failed_node` is the step of a workflow that made the run fail."""
    tasks: dict[str, RunTask]
    """`tasks` contains the tasks by step, including every item of a map. If the run has more than 1,000 tasks or their JSON is too large, they are omitted and `tasks_truncated` is true."""
    tasks_truncated: bool
    parent: str
    """task that started the run as its child"""
    parent_run: str
    """`parent_run` and `parent_node` name the map or loop to which a run of the kind `items` belongs."""
    parent_node: str
    finished_at: Time
    removed_at: Time
    """when the run and its tasks are deleted"""
    schedule: str
    """schedule that started the run"""
    tick: Time
    """tick of the schedule; omitted if the run was started manually"""
    calls: list[str]
    """names of the first few tasks, as `MODULE.TASK`"""
    modules: list[str]
    """code of its tasks, as `MODULE@VERSION`; a finished canvas has none"""
    labels: dict[str, str]
    trace_id: str
    """of the OpenTelemetry trace that the run belongs to"""
    trace_url: str
    """page with the trace, if the operator has set --trace-url"""


class _RunEvent(TypedDict):
    asset: str
    number: int
    """counted from 1"""
    at: Time


class RunEvent(_RunEvent, total=False):
    """RunEvent is an asset event that triggered a run."""

    run_id: str
    """run of the step that produced the event"""
    task_id: str
    """task of the step that produced the event"""
    extra: Any
    """data that the sender attached"""


class _RunTask(TypedDict):
    task_id: str
    task: str
    """`MODULE.TASK`"""
    state: Literal["pending", "received", "started", "retry", "success", "failure", "revoked", "skipped", "upstream_failed", "deferred", "removed"]
    attempt: int


class RunTask(_RunTask, total=False):
    """RunTask is a task of a run."""

    node: str
    """omitted if it is the key in the object of tasks"""
    callback: bool
    """`callback` marks a task of link or link_error. Such a task does not affect the state of the run."""
    result: Any
    result_digest: str
    error: Error
    started_at: Time
    finished_at: Time
    worker: str
    answered_by: str
    """the person who answered the approval, or token:NAME"""
    waits_for: str
    """`waits_for` is the reason why the step waits: one of a task's reasons, or `upstream`, `decision`, `answer`, `sensor`, `signal NAME`, `quota tasks`, `quota bytes`, `turn of the run`, `paused run` or `paused workflow`."""
    upstream: list[str]
    """steps that it waits for, at most ten"""
    waits_until: Time
    """`waits_until` is the time of a sensor's next check, or at which another wait ends at the latest."""
    sensor: SensorWait
    """set while a sensor waits"""
    approval: Any
    """`approval` is the approval request of a step that waits for a person: subject, form, default and assignees."""
    runs: list[str]
    """`runs` lists the child runs of a map, a loop or a child workflow."""


class SensorWait(TypedDict, total=False):
    """SensorWait describes a waiting sensor. Without `workflow` and `asset`, it checks with its task."""

    workflow: str
    """it waits for a run of this workflow"""
    asset: str
    """it waits for an event of this asset"""
    timeout_at: Time


Size = Union[int, str]
"""Size is a number of bytes. In JSON it is an integer; a request can also use a string such as `64MiB` or `1.5GB`."""


class _Started(TypedDict):
    id: str
    state: Literal["queued", "running", "success", "failed", "cancelled"]


class Started(_Started, total=False):
    """Started is the response to POST /v1/canvas and POST /v1/workflows/{name}/runs without ?wait=, and to requests that control a run."""

    kind: Literal["workflow", "task", "chain", "group", "chord", "map", "starmap", "chunks", "items"]
    paused: bool


class _Submitted(TypedDict):
    id: str
    state: Literal["pending", "received", "started", "retry", "success", "failure", "revoked", "skipped", "upstream_failed", "deferred", "removed"]


class Submitted(_Submitted, total=False):
    """Submitted is the response to POST /v1/tasks without ?wait=."""

    client_id: str
    """the id that the client chose"""
    task: str
    queue: str


class _Task(TypedDict):
    id: str
    task: str
    """`MODULE.TASK`, or the task's full name"""
    module: str
    version: int
    queue: str
    priority: int
    state: Literal["pending", "received", "started", "retry", "success", "failure", "revoked", "skipped", "upstream_failed", "deferred", "removed"]
    attempt: int
    """number of attempts so far, including the current one"""
    delivery: int
    """number of assignments to a worker that were started, without repeats that cost no delivery"""
    created_at: Time


class Task(_Task, total=False):
    """Task is a task, as GET /v1/tasks/{id} returns it. Lists omit `args`, `arg_names`, `kwargs`, `input`, `argv`, `result`, `labels`, `headers`, `attempts`, and all fields about files, variables and exit codes. Large inputs and results are included like small ones, together with their digest."""

    client_id: str
    """the id that the client chose"""
    shadow: str
    """display name that replaces the task's name"""
    arguments: str
    """`arguments` shows the arguments to people, such as `customer_id=4711`. It is redacted and can be shortened."""
    waits_for: str
    """`waits_for` is the reason why a task waits: `time`, `slot`, `worker` if none serves its queue, `pool NAME`, `concurrency_key KEY`, `rate_limit`, `max_active_tasks`, `paused queue`, `paused run`, `paused cluster`, `stopped module` or `stopped namespace`. A deferred task that waits for other work has `runs`, or `signal NAME, NAME`. A received task has `cold start` while its worker prepares the module."""
    waits_until: Time
    """`waits_until` is the time at which a deferred task continues at the latest, such as the next check of a sensor."""
    unread_signals: list[str]
    """`unread_signals` lists the names of the signals that the task has not received, oldest first. It stays after the task has ended."""
    ignore_result: bool
    """`ignore_result` is set if the result is not stored."""
    args: list[Any]
    arg_names: list[str]
    """names of the task's positional parameters, if it has `args`"""
    kwargs: dict[str, Any]
    input: Any
    input_digest: str
    argv: list[str]
    """the program's arguments, without its name"""
    input_files: dict[str, str]
    """`input_files` has the digest for each file of the call."""
    outputs: list[str]
    """names and patterns of the files to keep"""
    env: dict[str, str]
    """environment variables of the call"""
    exit_codes: list[int]
    """the codes that mean success, unless that is only 0"""
    exit_code: int
    """`exit_code` is the code with which a finished command has exited."""
    files: list[File]
    """`files` lists the outputs that a successful task has kept, ordered by name."""
    result: Any
    result_digest: str
    error: Error
    repeat_count: int
    """`repeat_count` is the number of times the task was queued again after a lost attempt. Retries do not count."""
    repeats: list[Repeat]
    """`repeats` describes the last 20 of these, oldest first."""
    resumes: int
    """`resumes` is the number of times the task was deferred."""
    ready_at: Time
    """earliest time at which it can run"""
    expires_at: Time
    started_at: Time
    finished_at: Time
    removed_at: Time
    """when the task is deleted"""
    progress: Any
    """`progress` is the latest progress that the current or last attempt reported, as the task wrote it. It can be missing, because progress is not stored durably."""
    usage: Usage
    """of the last attempt that ended"""
    worker: str
    answered_by: str
    """`answered_by` is the person who answered the approval, or token:NAME."""
    run_id: str
    """id of the run that the task belongs to"""
    cause: str
    """id of the task whose failure prevented this one from running"""
    dead: bool
    """the task is a dead letter"""
    retry_of: str
    """`retry_of` is the failed task or dead letter that this task runs again. `retried_as` is the task, or the map, that ran this one again."""
    retried_as: str
    dismissed: bool
    """a person has dismissed the failure"""
    resume_point: ResumePoint
    """`resume_point` is set for a failed durable function. Its retry needs resume or from_start."""
    workflow_run: str
    """`workflow_run` and `node` name the step to which a failed task belongs. Lists omit them."""
    node: str
    unique_key: str
    debounce_key: str
    """set while a newer call can replace this one"""
    fairness_key: str
    concurrency_key: str
    concurrency_limit: int
    pool: str
    pool_slots: int
    labels: dict[str, str]
    redact: list[str]
    """paths of the arguments that are shown as `***`"""
    headers: dict[str, Any]
    trace_id: str
    """of the OpenTelemetry trace that the task belongs to"""
    trace_url: str
    """page with the trace, if the operator has set --trace-url"""
    log_bytes: int
    attempts: list[Attempt]
    history: TaskHistory
    """`history` is set for a durable function that has waited. Lists omit it."""


class _TaskHistory(TypedDict):
    waits: int
    """number of all its waits"""
    omitted: int
    """number of older events that are no longer kept"""
    events: list[TaskHistoryEvent]
    """the last 40, oldest first"""


class TaskHistory(_TaskHistory, total=False):
    """TaskHistory lists the sleeps, signals and children of a durable function."""

    started_at: Time
    """when the function started, before its first wait"""


class _TaskHistoryEvent(TypedDict):
    kind: str
    """`kind` is `sleep`, `wait_signal`, `send_signal`, `start_children`, `wait_children` or `cancel_child`. A wait for several things is named after the one that ended it."""
    at: Time
    """when the wait or the children started"""


class TaskHistoryEvent(_TaskHistoryEvent, total=False):
    """TaskHistoryEvent is a wait of a durable function, or the start of some children."""

    ended_at: Time
    """when the wait ended"""
    outcome: str
    """`outcome` is `done`, `timeout`, `cancelled` or `rejected`. It is missing if the wait has not ended."""
    signal: str
    """name of the signal"""
    runs: int
    """number of children"""
    run_id: str
    """the first of them"""


class _TaskRetry(TypedDict):
    id: str
    """id of the new task"""
    retry_of: str
    """id of the failed task"""
    state: str


class TaskRetry(_TaskRetry, total=False):
    """TaskRetry is the response to POST /v1/tasks/{id}/retry. The result of a task never changes, so a retry is a new task with the same call."""

    module: str
    """`module` and `version` name the code that the retry runs."""
    version: int
    run_id: str
    """`run_id` and `nodes` are set for a task of a workflow run. Its step runs again with everything downstream, and `id` is the step's next task."""
    nodes: list[str]


class TaskUpdate(TypedDict, total=False):
    """TaskUpdate is a piece of log, a progress report or the end of a task, as the data of a server-sent event of GET /v1/tasks/{id}/logs?follow=true. The name of the event says which fields are set. Its id is the position after it."""

    attempt: int
    text: str
    """`log`: a piece of the task's log"""
    progress: Any
    """`progress`: the latest progress, as the task reported it"""
    state: Literal["pending", "received", "started", "retry", "success", "failure", "revoked", "skipped", "upstream_failed", "deferred", "removed"]
    """`end`: final state of the task"""


class Throttle(TypedDict):
    """Throttle accepts at most one call with the same key per interval `every`. The server refuses further calls."""

    key: str
    """`key` rejects the call if another one with the same key was accepted recently."""
    every: Duration
    """`every` is the interval in which one call with the throttle key is accepted."""


Time = str
"""Time is a point in time, written as RFC 3339 in UTC with nanoseconds. A date without a time means midnight in UTC, and is written as a date again."""


class Usage(TypedDict):
    """Usage contains the resources that an attempt used."""

    wall_ms: float
    cpu_ms: float
    memory_bytes: int


class WorkflowStart(TypedDict, total=False):
    """WorkflowStart is the body of POST /v1/workflows/{name}/runs. It can be {} if all parameters have defaults."""

    params: dict[str, Any]
    files: dict[str, str]
    """`files` has the digest for each file of the run. Steps read them as run.files."""
    logical_date: Time
    """`logical_date` and the data interval have the same meaning as in Airflow."""
    data_interval_start: Time
    data_interval_end: Time
    version: int
    """0 means the newest version"""
    labels: dict[str, str]
    note: str
    again: str
    """`again` is the id of an earlier run of the workflow. The new run copies its parameters, files, dates and labels unless they are set. It uses the newest version or the one in `version`."""
    rerun_of: str
    """`rerun_of` is another name for `again`."""
    idempotency_key: str
