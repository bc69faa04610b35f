// The time axis of a run. Long times in which nothing runs are shortened,
// because a run can wait for a person for days.

// A pause is shortened if it is longer than this share of the busy time.
const LONG = 0.6;
// Shorter pauses keep their length, in milliseconds.
const LEAST = 10_000;
// Width of a shortened pause, as a share of the busy time.
const SHORT = 0.1;
const STEPS = [
  1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 15_000, 30_000, 60_000, 120_000, 300_000, 600_000,
  1_800_000, 3_600_000, 7_200_000, 21_600_000, 86_400_000,
];

/**
 * axisOf returns the axis from start to end, in milliseconds, with at most the
 * given number of ticks. busy lists the [from, to] of all that runs. at(time) is
 * the position from 0 to 1. ticks are {x, ms} with the time since the start.
 * breaks are {x, width, from, to}.
 */
export function axisOf(start, end, busy, most = 8) {
  const pauses = gaps(start, end, busy);
  const work = end - start - pauses.reduce((sum, [from, to]) => sum + to - from, 0);
  const long = work > 0 ? pauses.filter(([from, to]) => to - from > Math.max(LEAST, LONG * work)) : [];
  /** @type {{from: number, to: number, size: number, pause?: boolean, x?: number, width?: number}[]} */
  const parts = [];
  let from = start;
  for (const [a, b] of long) {
    parts.push({ from, to: a, size: a - from }, { from: a, to: b, size: SHORT * work, pause: true });
    from = b;
  }
  parts.push({ from, to: end, size: end - from });
  const total = parts.reduce((sum, p) => sum + p.size, 0) || 1;
  let x = 0;
  for (const p of parts) {
    p.x = x / total;
    p.width = p.size / total;
    x += p.size;
  }
  const at = (time) => {
    const p = parts.find((p) => time <= p.to) ?? parts.at(-1);
    return Math.min(1, Math.max(0, p.x + (p.to > p.from ? ((time - p.from) / (p.to - p.from)) * p.width : 0)));
  };
  return { at, ticks: ticks(parts[0], total / most), breaks: parts.filter((p) => p.pause) };
}

// gaps returns the times between start and end in which nothing is busy.
function gaps(start, end, busy) {
  const found = [];
  let at = start;
  for (const [from, to] of busy.toSorted((a, b) => a[0] - b[0])) {
    if (from > at) found.push([at, Math.min(from, end)]);
    at = Math.max(at, to);
  }
  if (at < end) found.push([at, end]);
  return found;
}

// Only the first part has ticks. After a pause, the time of day says more.
function ticks(part, least) {
  const step = STEPS.find((s) => s >= least) ?? STEPS.at(-1);
  const all = [];
  for (let ms = 0; ms <= part.size; ms += step) all.push({ ms, x: part.size ? (ms / part.size) * part.width : 0 });
  return all;
}
