// All edges of a kind are one shape, because a browser needs much longer for
// thousands of elements than for one long path.

// Length and half of the width of an arrowhead.
const LONG = 7;
const WIDE = 3.5;

/** arrow returns a triangle that points from one place to another. */
export function arrow(from, to) {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const size = Math.hypot(dx, dy) || 1;
  const [ux, uy] = [dx / size, dy / size];
  const [x, y] = [to.x - ux * LONG, to.y - uy * LONG];
  const point = (px, py) => `${px.toFixed(1)} ${py.toFixed(1)}`;
  return `M${point(to.x, to.y)}L${point(x - uy * WIDE, y + ux * WIDE)}L${point(x + uy * WIDE, y - ux * WIDE)}z`;
}

// Distance over which a line turns from one height to the other.
const TURN = 35;

/** bend returns the line from the right side of one box to the left side of another. */
export function bend(a, b) {
  const [x1, y1, x2, y2] = [a.x + a.width, a.y + a.height / 2, b.x, b.y + b.height / 2].map(Math.round);
  return {
    path: `M${x1} ${y1}C${x1 + TURN} ${y1} ${x2 - TURN} ${y2} ${x2} ${y2}`,
    head: `M${x2} ${y2}l${-LONG} ${WIDE}v${-2 * WIDE}z`,
  };
}

/** shapesOf returns {kind, lines, heads} for each kind of edges, in the given order. */
export function shapesOf(edges, kinds, kindOf) {
  const parts = Object.fromEntries(kinds.map((kind) => [kind, { kind, lines: '', heads: '' }]));
  for (const e of edges) {
    const part = parts[kindOf(e)];
    part.lines += e.path;
    part.heads += e.head;
  }
  return Object.values(parts).filter((p) => p.lines);
}
