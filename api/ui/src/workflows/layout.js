import { Graph, layout } from '@dagrejs/dagre';
import { arrow } from './edges.js';
import { around } from './plan.js';

const MARGIN = 16;

/**
 * arrange places boxes in layers from left to right, with frames around groups.
 * It returns {width, height, boxes, edges, frames}. The library takes seconds for
 * more than a hundred boxes.
 */
export function arrange(all, links) {
  const g = new Graph({ compound: true });
  g.setGraph({ rankdir: 'LR', nodesep: 18, ranksep: 52, marginx: MARGIN, marginy: MARGIN });
  g.setDefaultEdgeLabel(() => ({}));
  for (const b of all.values()) {
    g.setNode(b.id, { width: b.width, height: b.height });
    let inner = b.id;
    for (const p of around(b.inside)) {
      if (!g.hasNode(`#${p}`)) g.setNode(`#${p}`, {});
      g.setParent(inner, `#${p}`);
      inner = `#${p}`;
    }
  }
  for (const [from, to] of links) g.setEdge(from, to);
  layout(g);
  makeRoomForEdges(g);
  const at = (id) => {
    const { x, y, width, height } = g.node(id);
    return { x: x - width / 2, y: y - height / 2, width, height };
  };
  const { width, height } = g.graph();
  return {
    width: Math.ceil(width),
    height: Math.ceil(height),
    boxes: [...all.values()].map((b) => ({ ...b, ...at(b.id) })),
    edges: g.edges().map((e) => ({ from: e.v, to: e.w, ...curve(at(e.v), at(e.w), g.edge(e).points) })),
    frames: g
      .nodes()
      .filter((id) => id[0] === '#')
      .sort()
      .map((id) => ({ id, group: id.slice(1), ...at(id) })), // outer groups first
  };
}

// The library measures only the boxes, but an edge can pass above or below all of them.
function makeRoomForEdges(g) {
  const points = g.edges().flatMap((e) => g.edge(e).points);
  const top = points.reduce((y, p) => Math.min(y, p.y - MARGIN), 0);
  const bottom = points.reduce((y, p) => Math.max(y, p.y + MARGIN), g.graph().height);
  for (const placed of [...points, ...g.nodes().map((id) => g.node(id))]) placed.y -= top;
  g.graph().height = bottom - top;
}

// Returns the line between two boxes, from the right side of the first one to the
// left side of the other. Every second point is the place of the line in a layer
// that it crosses.
function curve(a, b, points) {
  const stops = [
    { x: a.x + a.width, y: a.y + a.height / 2 },
    ...points.slice(1, -1).filter((_, i) => i % 2),
    { x: b.x, y: b.y + b.height / 2 },
  ];
  let path = `M${stops[0].x} ${stops[0].y}`;
  for (let i = 1; i < stops.length; i++) {
    const [p, q] = [stops[i - 1], stops[i]];
    const middle = (p.x + q.x) / 2;
    path += `C${middle} ${p.y} ${middle} ${q.y} ${q.x} ${q.y}`;
  }
  const end = stops.at(-1);
  return { path, head: arrow({ x: end.x - 1, y: end.y }, end) };
}
