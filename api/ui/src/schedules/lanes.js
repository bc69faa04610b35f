// What the calendar shows on each line: past runs and future times.
import { runEnded } from '../base/states.js';

export const DAY = 86_400_000;
// Runs that are closer than this share of the width become one mark.
const BINS = 288;

const WORST = ['failed', 'cancelled', 'running', 'queued', 'success'];
const worse = (a, b) => WORST.indexOf(a) < WORST.indexOf(b);

/**
 * marksOf returns the past runs of a schedule as {at, to, state, run, count},
 * from 0 at the start to 1 at the end. Runs that are close together are one mark
 * with the worst state.
 */
export function marksOf(runs, start, end) {
  const bins = new Map();
  for (const r of runs) {
    const from = Date.parse(r.started_at ?? r.created_at);
    const at = (from - start) / (end - start);
    const to = ((runEnded(r.state) ? Date.parse(r.finished_at) : Date.now()) - start) / (end - start);
    if (at < 0 || at > 1) continue;
    const bin = Math.floor(at * BINS);
    const known = bins.get(bin);
    if (!known) bins.set(bin, { at, to, state: r.state, run: r, count: 1 });
    else
      Object.assign(known, worse(r.state, known.state) && { state: r.state, run: r }, {
        at: Math.min(at, known.at),
        to: Math.max(to, known.to),
        count: known.count + 1,
      });
  }
  return [...bins.values()];
}

/**
 * timesOf returns the next times of a schedule from 0 to 1. on is true if it
 * continues after the last known one within the range.
 */
export function timesOf(schedule, start, end) {
  if (schedule.paused) return { next: [], on: false };
  const all = (schedule.next_fires ?? []).map((t) => Date.parse(t));
  const next = all.filter((t) => t <= end).map((t) => ({ time: t, at: (t - start) / (end - start) }));
  return { next, on: all.length >= 5 && next.length === all.length };
}

/** heapsOf counts times in parts of the range, for a lane with many tasks: [{at, width, count}]. */
export function heapsOf(list, start, end, parts = 48) {
  const counts = new Map();
  for (const t of list) {
    const part = Math.floor(((t - start) / (end - start)) * parts);
    if (part >= 0 && part < parts) counts.set(part, (counts.get(part) ?? 0) + 1);
  }
  return [...counts].map(([part, count]) => ({
    at: part / parts,
    width: 1 / parts,
    count,
    time: start + (part / parts) * (end - start),
  }));
}

/** weekOf returns the hours of the last seven days as rows of 24 buckets, newest day first. */
export function weekOf(buckets, dayOf, hourOf) {
  const days = new Map();
  for (const b of buckets) {
    const at = b.time * 1000;
    const day = dayOf(at);
    if (!days.has(day)) days.set(day, Array(24).fill(undefined));
    // An hour occurs twice when summer time ends.
    const hour = (days.get(day)[hourOf(at)] ??= { at, done: 0, failure: 0 });
    hour.until = at + DAY / 24;
    hour.done += (b.success ?? 0) + (b.failure ?? 0);
    hour.failure += b.failure ?? 0;
  }
  return [...days].map(([day, hours]) => ({ day, hours })).reverse();
}
