// Calendar pages for the runs of a workflow.
const DAY = 86_400_000;

// Days are counted in a time zone: key(time) returns the day, such as 2026-12-24.

/**
 * monthsOf returns the months that contain runs, newest first, as {title, weeks}.
 * Each week has seven days, from Monday: {key, at, number, dates}, or undefined
 * outside of the month. dates are those of byDate.
 */
export function monthsOf(dates, key) {
  if (!dates.length) return [];
  const byDay = new Map();
  for (const d of dates) byDay.set(key(d.at), [...(byDay.get(key(d.at)) ?? []), d]);
  const months = new Map();
  const first = new Date(key(dates[0].at));
  const last = new Date(key(dates.at(-1).at));
  const to = Date.UTC(last.getUTCFullYear(), last.getUTCMonth() + 1, 0, 12);
  for (let at = Date.UTC(first.getUTCFullYear(), first.getUTCMonth(), 1, 12); at <= to; at += DAY) {
    const date = new Date(at);
    const id = `${date.getUTCFullYear()}-${date.getUTCMonth()}`;
    if (!months.has(id)) months.set(id, { id, at, days: Array((date.getUTCDay() + 6) % 7).fill(undefined) });
    const day = date.toISOString().slice(0, 10);
    months.get(id).days.push({ key: day, at, number: date.getUTCDate(), dates: byDay.get(day) ?? [] });
  }
  return [...months.values()].reverse();
}
