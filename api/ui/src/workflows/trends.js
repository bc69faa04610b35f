// How long each node took in the last runs.
import { median } from './dates.js';

/**
 * trendsOf returns a row for each node, slowest first, as {node, points, usual,
 * last, change}. A point is {id, at, ms, state}. change compares the last run
 * with the usual duration: 1 is twice as long. usual is the median of the successes, and last
 * is undefined if the node did not run in the last run.
 */
export function trendsOf(runs) {
  const nodes = new Map();
  for (const { id, at, tasks } of runs) {
    for (const [node, t] of Object.entries(tasks)) {
      if (!t.started_at || !t.finished_at || t.callback || (t.state === 'skipped' && !t.attempt)) continue;
      const points = nodes.get(node) ?? [];
      nodes.set(node, points);
      points.push({ id, at, ms: Date.parse(t.finished_at) - Date.parse(t.started_at), state: t.state });
    }
  }
  return [...nodes]
    .map(([node, points]) => {
      const usual = median(points.filter((p) => p.state === 'success').map((p) => p.ms));
      const last = points.find((p) => p.id === runs.at(-1).id)?.ms;
      const differs = usual && Math.abs(last - usual) > 1; // times are known to the millisecond
      return { node, points, usual, last, change: differs ? last / usual - 1 : 0 };
    })
    .sort((a, b) => (b.usual ?? -1) - (a.usual ?? -1));
}
