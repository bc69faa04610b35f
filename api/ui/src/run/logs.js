// Reads the logs of a whole run: its steps, their items, iterations and child
// runs, and the tasks that a retry has replaced.
import { brief, count, errorText } from '../base/format.js';
import { KEPT, shortened } from '../base/loglines.js';
import { ended, label, retried, runEnded, shownState } from '../base/states.js';

const ABREAST = 4; // requests
const PAGE = 1000;
const PARENTS = ['windrow.map', 'windrow.loop', 'windrow.workflow'];

export const SCOPE = 'Tasks that were called from inside another task may be missing.';

/** RunLogs reads the log of a finished task only once. most limits the memory of the browser. */
export class RunLogs {
  #known = new Map(); // logs by the id of the task
  #client;
  #signal;
  #most;

  constructor(client, signal, most = { tasks: 5000, characters: 50_000_000 }) {
    [this.#client, this.#signal, this.#most] = [client, signal, most];
  }

  /**
   * read returns {logs, whole, gaps} for the first tasks of a run. whole is
   * false if want has left some out. gaps are sentences about all else that is missing.
   */
  async read(id, want, progress) {
    const found = { tasks: [], runs: new Set(), gaps: new Set() };
    await this.#run(id, '', found);
    const tasks = found.tasks.slice(0, Math.min(want, this.#most.tasks));
    const logs = [];
    let [next, done, size] = [0, 0, 0];
    const work = async () => {
      while (next < tasks.length && size < this.#most.characters) {
        const i = next++;
        logs[i] = { ...tasks[i], ...(await this.#log(tasks[i].id)) };
        size += logs[i].text.length;
        progress?.(++done, tasks.length);
      }
    };
    await Promise.all(Array.from({ length: ABREAST }, work));
    const cut = logs.length < Math.min(want, found.tasks.length);
    if (cut)
      found.gaps.add(
        `Only the first ${count(logs.length)} tasks were read. For more, use: windrow run logs ${brief(id)}`,
      );
    for (const gap of new Set(logs.map((l) => l.gap).filter(Boolean))) {
      const list = logs.filter((l) => l.gap === gap);
      found.gaps.add(`${list[0].name}${list.length > 1 ? ` and ${count(list.length - 1)} more` : ''}: ${gap}`);
    }
    return { logs, whole: cut || logs.length === found.tasks.length, gaps: [...found.gaps] };
  }

  #get = (path, query) => this.#client.get(path, query, this.#signal);

  async #list(path, query, keep) {
    const items = [];
    let cursor;
    do {
      const page = await this.#get(path, { ...query, limit: PAGE, cursor });
      items.push(...page.items.filter(keep));
      cursor = page.next_cursor;
    } while (cursor && items.length <= this.#most.tasks);
    return items;
  }

  async #run(id, parent, found, indexOf) {
    if (found.runs.has(id) || found.tasks.length > this.#most.tasks) return;
    found.runs.add(id);
    try {
      const run = await this.#get(`runs/${id}`);
      if (!parent && !runEnded(run.state)) found.gaps.add('The run has not finished.');
      const all = await this.#list(`runs/${id}/tasks`, {}, () => true);
      const partial = all.length > this.#most.tasks && all.length < run.task_count;
      if (partial) found.gaps.add(`${parent || 'The run'} has too many tasks to list them all.`);
      if (run.workflow)
        all.sort((a, b) => (Date.parse(a.started_at) || Infinity) - (Date.parse(b.started_at) || Infinity));
      for (const [i, t] of all.entries()) {
        const name = `${parent} ${run.kind === 'items' ? (indexOf?.(t.task_id, i) ?? 'item') : t.node}`.trim();
        await this.#step(run, t, name, found);
      }
    } catch (f) {
      if (!parent || this.#signal?.aborted) throw f;
      found.gaps.add(`${parent}: a child run could not be read (${f.message}).`);
    }
  }

  async #step(run, t, name, found) {
    const detailed = run.workflow && !t.callback && (run.cleared || t.runs?.length);
    const { earlier = [], items } = detailed
      ? await this.#get(`runs/${run.id}/tasks/${encodeURIComponent(t.node)}`)
      : {};
    // After a retry, a map run has only some items. The API numbers the first hundred.
    const indexOf = (id, i) =>
      run.cleared || t.runs.length > 1 ? items?.first.find((x) => x.task.id === id)?.index : i;
    for (const old of earlier.toReversed()) {
      if (old.attempt) found.tasks.push({ id: old.id, name: `${name} (earlier)` });
      for (const id of await this.#children(old))
        if (!t.runs?.includes(id)) await this.#run(id, `${name} (earlier)`, found);
    }
    if (t.attempt || (t.state === 'failure' && t.error?.type !== 'dependency'))
      found.tasks.push({ id: t.task_id, name });
    const more =
      t.task === 'windrow.loop' || (t.runs?.length && !items)
        ? await this.#children({ ...t, id: t.task_id, created_at: run.created_at })
        : [];
    for (const id of [...more, ...(t.runs ?? [])].sort())
      await this.#run(id, name, found, t.task === 'windrow.loop' ? () => 'iteration' : indexOf);
  }

  // A replaced step names none of its runs, and a loop only the last one. But each run names its step.
  async #children({ id, task, created_at: since, finished_at: end }) {
    if (!PARENTS.includes(task)) return [];
    const until = end && new Date(Date.parse(end) + 1000).toISOString();
    const lists = await Promise.all(
      ['items', ''].map((kind) => this.#list('runs', { kind, since, until }, (r) => r.parent === id)),
    );
    return lists
      .flat()
      .map((r) => r.id)
      .sort();
  }

  async #log(id) {
    if (this.#known.has(id)) return this.#known.get(id);
    try {
      // The state comes first, so that the log of a finished task is complete.
      const task = await this.#get(`tasks/${id}`);
      const written = await (await this.#client.fetch(`tasks/${id}/logs`, { signal: this.#signal })).text();
      const error = task.error && (task.error.trace || errorText(task.error));
      const text = [written.trimEnd(), error && !written.includes(error.trim()) && error].filter(Boolean).join('\n');
      const gap =
        task.attempt > KEPT
          ? `only the last ${KEPT} attempts are kept.`
          : shortened(written) && 'the log is over the size limit, so part of it may be missing.';
      const log = { state: shownState(task), retried: retried(task), call: task.arguments, text, gap };
      if (ended(task.state)) this.#known.set(id, log);
      return log;
    } catch (f) {
      if (this.#signal?.aborted) throw f;
      return { text: `Not read: ${f.message}`, gap: 'the log could not be read.' };
    }
  }
}

/** fileOf returns the parts of the download, which first says what it lacks. */
export const fileOf = ({ logs, gaps }) => [
  ...gaps.map((gap) => `INCOMPLETE: ${gap}\n`),
  `${SCOPE}\n\n`,
  ...logs.map((l) => `==> ${[l.name, l.call, label(l.state)].filter(Boolean).join(', ')}\n${l.text}\n\n`),
];
