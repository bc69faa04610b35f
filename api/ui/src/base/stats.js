// Prepares the response of GET /v1/stats for charts.

const UNITS = { ms: 0.001, s: 1, m: 60, h: 3600 };

/** seconds returns the length of a duration such as 5m or 1h30m. */
export const seconds = (duration) =>
  [...duration.matchAll(/([\d.]+)(ms|[hms])/g)].reduce((sum, [, n, unit]) => sum + n * UNITS[unit], 0);

/**
 * buckets returns the buckets of a group without gaps, since the server omits
 * empty ones. Each has its start in seconds as time.
 */
export function buckets(stats, group = stats.groups[0]) {
  const step = seconds(stats.step);
  const known = new Map((group?.buckets ?? []).map((b) => [Math.floor(Date.parse(b.at) / 1000 / step), b]));
  const all = [];
  const last = Math.ceil(Date.parse(stats.until) / 1000 / step);
  for (let i = Math.floor(Date.parse(stats.since) / 1000 / step); i < last; i++)
    all.push({ time: i * step, ...known.get(i) });
  return all;
}

/** column returns one value of each bucket, such as column(all, 'run_ms', 'p95'). */
export const column = (all, name, part) => all.map((b) => (part ? (b[name]?.[part] ?? null) : (b[name] ?? 0)));
