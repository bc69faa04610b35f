// How long each node took in the last runs.

const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

/**
 * trendsOf returns a row for each node, slowest first, as {node, points, usual,
 * last, change}. A point is {id, at, ms, state}. change compares the last run
 * with the usual duration: 1 is twice as long.
 */
export function trendsOf(runs) {
  const nodes = new Map();
  for (const { id, at, tasks } of runs) {
    for (const [node, t] of Object.entries(tasks)) {
      if (!t.started_at || !t.finished_at || t.callback) continue;
      const points = nodes.get(node) ?? [];
      nodes.set(node, points);
      points.push({ id, at, ms: Date.parse(t.finished_at) - Date.parse(t.started_at), state: t.state });
    }
  }
  return [...nodes]
    .map(([node, points]) => {
      const usual = median(points.map((p) => p.ms));
      const last = points.at(-1).ms;
      return { node, points, usual, last, change: usual && Math.abs(last - usual) > 1 ? last / usual - 1 : 0 }; // times are known to the millisecond
    })
    .sort((a, b) => b.usual - a.usual);
}
