// The runs of a workflow in the order of the dates that they stand for. Backfilled
// days and repeated runs are thus where people look for them.
import { runEnded } from '../base/states.js';

/** dateOf returns the logical date of a run in milliseconds, or the time of its creation. */
export const dateOf = (run) => Date.parse(run.logical_date ?? run.created_at);

/** took returns the duration of a run in milliseconds. A retry can replace its start, so then its creation counts. */
export const took = (run, now = Date.now()) =>
  (run.finished_at ? Date.parse(run.finished_at) : now) -
  Date.parse((!run.cleared && run.started_at) || run.created_at);

const endOf = (run) => Date.parse(run.finished_at);

/** lastEnded returns the run that finished last, whatever its date is. */
export const lastEnded = (runs) =>
  runs.filter((r) => runEnded(r.state)).sort((a, b) => endOf(b) - endOf(a) || dateOf(b) - dateOf(a))[0];

/**
 * byDate returns the newest run for each logical date, oldest date first, as
 * {at, run, tries}. tries is the number of runs for the date.
 */
export function byDate(runs) {
  const dates = new Map();
  for (const run of runs) {
    const at = dateOf(run);
    const known = dates.get(at);
    if (!known) dates.set(at, { at, run, tries: 1 });
    else Object.assign(known, { run: known.run.created_at > run.created_at ? known.run : run, tries: known.tries + 1 });
  }
  return [...dates.values()].sort((a, b) => a.at - b.at);
}

/** median returns the median of numbers, or undefined without any. */
export function median(values) {
  const all = values.toSorted((a, b) => a - b);
  return all.length ? (all[(all.length - 1) >> 1] + all[all.length >> 1]) / 2 : undefined;
}

/** usual returns the median duration of the runs that succeeded without a retry, or undefined without any. */
export function usual(runs) {
  return median(runs.filter((r) => r.state === 'success' && !r.cleared).map((r) => took(r)));
}

/**
 * level returns the height of a run's bar from 0 to 1. A usual run has half of
 * it, so that a single long run does not flatten all others.
 */
export function level(run, median) {
  if (!median || !(runEnded(run.state) || run.state === 'running')) return 0.1;
  return Math.min(1, Math.max(0.1, took(run) / median / 2));
}
