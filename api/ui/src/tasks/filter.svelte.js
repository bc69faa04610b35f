import { route } from '../base/route.svelte.js';
import { times } from '../base/times.svelte.js';

/** FILTERS lists the filters of the list with their names in the web UI. */
export const FILTERS = {
  queue: 'Queue',
  task: 'Task',
  worker: 'Worker',
  label: 'Label',
  error: 'Error',
  min_duration: 'Longer than',
};

/** GROUPS lists the states that people look for. state is the value of the API's filter. */
export const GROUPS = [
  { text: 'All', state: '' },
  { text: 'Failed', state: 'failure', tone: 'failure' },
  { text: 'Waiting', state: 'pending,retry,deferred', tone: 'waiting' },
  { text: 'Running', state: 'started', tone: 'running' },
  { text: 'Succeeded', state: 'success', tone: 'success' },
  { text: 'Revoked', state: 'revoked', tone: 'waiting' },
];

const NAMES = ['state', 'q', 'cause', 'open', ...Object.keys(FILTERS)];

class Filter {
  /** own holds the filters in the URL. */
  own = $derived(Object.fromEntries(NAMES.filter((n) => route.query[n]).map((n) => [n, route.query[n]])));
  /** anyAge is true for a search, open failures and unfinished tasks, unless the user has chosen a time range. */
  anyAge = $derived(
    Boolean(this.own.q || this.own.open || /deferred|started/.test(this.own.state)) &&
      !route.query.range &&
      !route.query.since,
  );
  #range = $derived(this.anyAge ? {} : times.query);
  /** query selects the tasks in requests. */
  query = $derived({ ...this.#range, ...this.own });
  /** narrow is true if anything beside the state and the time is filtered. */
  narrow = $derived(Object.keys(this.own).some((n) => n !== 'state'));

  /**
   * retryable selects the same tasks in POST /v1/tasks/retry. It is undefined if
   * that is not possible, or if the list does not only have failed tasks.
   */
  retryable = $derived.by(() => {
    const { state, q, worker, min_duration: longer, label, open, ...rest } = this.own;
    if (state !== 'failure' || q || worker || longer) return undefined;
    const [name, ...value] = (label ?? '').split('=');
    const which = { ...this.#range, ...rest, ...(label && { labels: { [name]: value.join('=') } }) };
    return Object.keys(which).length ? which : undefined;
  });

  set(change) {
    route.go('tasks', route.id, change, true);
  }

  clear() {
    this.set(Object.fromEntries(NAMES.map((n) => [n, ''])));
  }
}

export const filter = new Filter();
