<script>
  /** @import { SensorWait, Task } from '../base/api.js' */
  import { onMount } from 'svelte';
  import { client } from '../base/client.svelte.js';
  import { brief as short, bytes, many, span } from '../base/format.js';
  import Log from '../base/Log.svelte';
  import Progress from '../base/Progress.svelte';
  import { route } from '../base/route.svelte.js';
  import { quote } from '../base/shell.js';
  import Skeleton from '../base/Skeleton.svelte';
  import { codeless, ended, label, retried, shownState } from '../base/states.js';
  import { changes } from '../base/stream.svelte.js';
  import { times } from '../base/times.svelte.js';
  import TraceLink from '../base/TraceLink.svelte';
  import Value from '../base/Value.svelte';
  import Attempts from './Attempts.svelte';
  import History from './History.svelte';
  import Repeats from './Repeats.svelte';
  import TaskFiles from './TaskFiles.svelte';
  import Waiting from './Waiting.svelte';
  import { waitText } from './waits.js';

  // All details of a task, updated live. brief is set for a step of a run, whose
  // panel shows the other facts. It is empty for a task that does not exist yet,
  // because its step waits for others. sensor is that of the step, and children
  // follow the outcome.
  /** @type {{id: string, task?: Task, brief?: boolean, sensor?: SensorWait, children?: import('svelte').Snippet}} */
  let { id, task = $bindable(), brief = false, sensor = undefined, children = undefined } = $props();

  let fault = $state('');
  let reported = $state.raw(); // latest progress
  let again = false;
  let reading = false;

  // Only one request runs at a time. All changes in the meantime lead to one
  // further request.
  export async function read() {
    again = true;
    if (reading) return;
    reading = true;
    while (again) {
      again = false;
      try {
        task = await client.exact(`tasks/${encodeURIComponent(id)}`);
        fault = '';
      } catch (f) {
        fault = brief && f.status === 404 ? '' : f.message;
      }
    }
    reading = false;
  }

  onMount(() => {
    read();
    const look = () => (!task || !ended(task.state) || (task.state === 'failure' && !retried(task))) && read();
    return changes.on({ events: look, reset: look });
  });

  // There is no event for the start of an attempt, but its first progress
  // report shows it.
  function progressed(value) {
    reported = value;
    if (task?.state === 'received') read();
  }

  // A cold start has no events either.
  $effect(() => {
    if (task?.state !== 'received') return;
    const timer = setInterval(read, 1000);
    return () => clearInterval(timer);
  });

  // A built-in step runs nothing in a sandbox, so it has no queue and no log.
  const built = $derived(task && codeless(task));
  const later = $derived(task?.ready_at && !ended(task.state) && new Date(task.ready_at) > new Date());

  // Positional arguments have the names of their parameters, or else numbers.
  const given = $derived({
    ...Object.fromEntries((task?.args ?? []).map((value, i) => [task.arg_names?.[i] ?? i, value])),
    ...task?.kwargs,
  });

  const sentence = $derived.by(() => {
    if (!task) return '';
    const took = task.resumes
      ? ` after ${many(task.resumes, 'wait')}`
      : task.usage
        ? ` after ${span(task.usage.wall_ms)}`
        : '';
    const tries = task.attempt > 1 && !task.resumes ? `, on attempt ${task.attempt}` : '';
    if (task.state === 'success' && !task.started_at && !task.attempt)
      return `Succeeded ${times.ago(task.finished_at)}, without running.`; // such as after a mark
    if (task.state === 'success') return `${label(shownState(task))} ${times.ago(task.finished_at)}${took}${tries}.`;
    if (task.state === 'failure') return `Failed ${times.ago(task.finished_at)}${took}${tries}.`;
    if (ended(task.state)) return `${label(shownState(task))} ${times.ago(task.finished_at ?? task.created_at)}.`;
    if (task.state === 'received' && task.waits_for) return `Assigned to ${task.worker}${tries}. ${waitText(task)}.`;
    if (task.state === 'received' || task.state === 'started')
      return `${task.started_at ? `Started ${times.ago(task.started_at)}` : 'Assigned'}${task.worker ? ` on ${task.worker}` : ''}${tries}.`;
    return `${waitText({ ...task, sensor }) || 'Waiting for a worker'}.`;
  });

  // The API counts each resume of a durable function as an attempt. Here, its history shows the waits.
  function attemptText() {
    const { attempt, delivery, history, resumes = 0 } = task;
    if (history) {
      const resumed = task.state === 'deferred' ? resumes - 1 : resumes;
      return `${Math.max(1, attempt - resumed)}, with ${many(history.waits, 'wait')}`;
    }
    return `${attempt}${delivery > 1 ? `, delivery ${delivery}` : ''}${resumes ? `, deferred ${many(resumes, 'time')}` : ''}`;
  }
  const attempts = $derived(task?.attempts?.filter((attempt) => attempt.error || !task.history) ?? []);

  const facts = $derived(
    task
      ? [
          ['Created', times.exact(task.created_at)],
          ['Starts', later && times.exact(task.ready_at)],
          ['Started', task.started_at && times.exact(task.history?.started_at ?? task.started_at)],
          ['Finished', task.finished_at && times.exact(task.finished_at)],
          ['Expires', task.expires_at && !ended(task.state) && times.exact(task.expires_at)],
          [
            task.history ? 'Last part' : task.attempt > 1 ? 'Last attempt' : 'Used',
            task.usage &&
              `${span(task.usage.wall_ms)}, CPU ${span(task.usage.cpu_ms)}, ${bytes(task.usage.memory_bytes)} additional memory`,
          ],
          ['Exit code', task.exit_code?.toString()],
          ['Worker', task.worker],
          ['Answered by', task.answered_by],
          ['Queue', !built && `${task.queue}, priority ${task.priority}`],
          ['Attempt', !built && attemptText()],
          ['Pool', task.pool && `${task.pool}, ${task.pool_slots} slots`],
          ['Unique key', task.unique_key],
          ['Concurrency key', task.concurrency_key],
          ['Fairness key', task.fairness_key],
          [
            'Labels',
            task.labels &&
              Object.entries(task.labels)
                .map(([k, v]) => `${k}=${v}`)
                .join(', '),
          ],
          ['Dismissed', task.dismissed && 'yes'],
          ['Dead letter', task.dead && 'yes'],
          ['Kept until', task.removed_at && times.exact(task.removed_at)],
        ].filter(([, v]) => v)
      : [],
  );
  const related = $derived(
    task
      ? [
          ['Retry of', task.retry_of],
          [task.node ? 'Replaced by' : 'Retried as', task.retried_as],
          ['Not run because of', task.cause],
        ].filter(([, v]) => v)
      : [],
  );
</script>

{#if fault}<p class="fault" role="alert">{fault}</p>{/if}
{#if task}
  <div class="outcome">
    <p>{sentence}</p>
    {#if task.error}
      <div class="error" role="group" aria-label="Error">
        <strong>{task.error.message || task.error.type}</strong>
        <span>{task.error.type}{task.error.exit_code ? ` ${task.error.exit_code}` : ''}</span>
      </div>
    {/if}
    {#each related as [name, other] (name)}
      <p class="soft">{name} <a class="mono" href={route.href('tasks', other)}>{short(other)}</a></p>
    {/each}
    {#if task.node && !brief}<p class="soft">
        Part of <a href={route.href('runs', task.workflow_run, { node: task.node })}>
          step {task.node} of run {short(task.workflow_run)}
        </a>
      </p>{/if}
  </div>
  {@render children?.()}
  {#if task.state === 'deferred' && task.module !== 'windrow' && !sensor}
    {#key task.version}<Waiting {task} onchange={read} />{/key}
  {/if}
  {#if reported !== undefined || 'progress' in task}<Progress
      value={(!ended(task.state) && reported) || (task.progress ?? reported)}
    />{/if}
  <div class="values">
    {#if task.error?.trace}<Value label="Traceback" text={task.error.trace} wrap={false} />{/if}
    {#if task.state === 'success' && 'result' in task}<Value label="Result" value={task.result} name={task.task} />{/if}
    {#if 'input' in task}<Value label="Input" value={task.input} />{/if}
    {#if Object.keys(given).length}<Value label="Arguments" value={given} />{/if}
    {#if task.argv?.length}<Value label="Command line" text={task.argv.map(quote).join(' ')} />{/if}
    {#if task.env}<Value label="Environment" value={task.env} open={false} />{/if}
    {#if task.headers}<Value label="Headers" value={task.headers} open={false} />{/if}
  </div>
  {#if task.history}<History history={task.history} />{/if}
  {#if task.repeats}<Repeats repeats={task.repeats} count={task.repeat_count} />{/if}
  <TaskFiles {task} />
  {#if !built}<Log
      {id}
      live={!ended(task.state)}
      attempts={task.attempt}
      unit={task.history ? 'Part' : 'Attempt'}
      onprogress={progressed}
    />{/if}
  {#if attempts.length && task.attempts.length > 1}<Attempts
      {attempts}
      succeeded={task.state === 'success' && task.attempt}
    />{/if}
  <section aria-label="Details">
    <h3>Details</h3>
    <dl class="facts">
      {#if task.run_id && !brief}
        {@const run = task.workflow_run ?? task.run_id}
        <dt>Run</dt>
        <dd><a class="mono" href={route.href('runs', run, { node: task.node })}>{short(run)}</a></dd>
      {/if}
      {#if !built}<dt>Module</dt>
        <dd>
          <a
            href={route.href('modules', task.module, {
              view: 'source',
              version: task.version,
              find: task.task.split('.').at(-1),
            })}
          >
            {task.module}, version {task.version}
          </a>
        </dd>{/if}
      {#each facts as [name, value] (name)}<dt>{name}</dt>
        <dd>{value}</dd>{/each}
      <TraceLink of={task} />
    </dl>
  </section>
{:else if !fault && !brief}
  <Skeleton />
{/if}

<style>
  .outcome,
  .values {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--gap-2);
  }
  .error {
    display: grid;
    gap: 2px;
    padding: var(--gap-3);
    border-radius: var(--round);
    background: var(--failure-soft);
    overflow-wrap: anywhere;
  }
  .error strong {
    font-weight: 500;
    color: var(--failure);
  }
  .error span {
    font-size: var(--small);
    color: var(--soft);
  }
  h3 {
    margin-bottom: var(--gap-2);
    font-weight: 600;
    color: var(--ink);
  }
</style>
