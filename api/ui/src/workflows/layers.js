// A layout for large graphs. It takes time in proportion to the number of nodes
// and edges, so that thousands of nodes are placed within a few milliseconds.

const ROW = 60; // distance of the boxes in a layer
const GAP = 70; // distance of the layers
const MARGIN = 16;
const SWEEPS = 4;

/** layered places boxes by their rank, close to the boxes that they depend on. */
export function layered(all, links) {
  const boxes = [...all.values()];
  const number = new Map(boxes.map((b, i) => [b.id, i])); // lists of numbers are quicker than maps
  const ups = boxes.map(() => []);
  const downs = boxes.map(() => []);
  for (const [from, to] of links) {
    ups[number.get(to)].push(number.get(from));
    downs[number.get(from)].push(number.get(to));
  }
  const ranks = [];
  boxes.forEach((b, i) => (ranks[b.rank] ??= []).push(i));
  const layers = ranks.filter(Boolean); // a folded group can leave ranks empty
  const y = new Float64Array(boxes.length);
  const wishes = new Float64Array(boxes.length);
  for (const l of layers) l.forEach((n, i) => (y[n] = i * ROW));
  const upwards = layers.toReversed();
  for (let i = 0, moved = true; i < SWEEPS && moved; i++) {
    moved = false;
    for (const l of layers) moved = place(l, ups, y, wishes) || moved;
    for (const l of upwards) moved = place(l, downs, y, wishes) || moved;
  }
  return measured(boxes, layers, links, y);
}

// Places the boxes of a layer as near as possible to the middle of their
// neighbours. Returns whether one of them has moved.
function place(layer, neighbours, y, wishes) {
  let ordered = true;
  let before = -Infinity;
  for (const n of layer) {
    let sum = 0;
    for (const other of neighbours[n]) sum += y[other];
    wishes[n] = neighbours[n].length ? sum / neighbours[n].length : y[n];
    ordered &&= before <= wishes[n];
    before = wishes[n];
  }
  if (!ordered) layer.sort((a, b) => wishes[a] - wishes[b]);
  let next = -Infinity;
  let shift = 0;
  for (const n of layer) {
    const at = Math.max(next, wishes[n]);
    shift += at - wishes[n];
    wishes[n] = at;
    next = at + ROW;
  }
  // Otherwise every sweep would move the boxes further down.
  shift /= layer.length;
  let moved = false;
  for (const n of layer) {
    moved ||= Math.abs(wishes[n] - shift - y[n]) > 1;
    y[n] = wishes[n] - shift;
  }
  return moved;
}

function measured(boxes, layers, links, y) {
  const top = layers.reduce((least, l) => Math.min(least, y[l[0]]), Infinity);
  let x = MARGIN;
  let height = 0;
  for (const l of layers) {
    const width = l.reduce((most, n) => Math.max(most, boxes[n].width), 0);
    for (const n of l) {
      const b = boxes[n];
      b.x = x;
      b.y = Math.round(y[n] - top) + MARGIN;
      b.width = width;
    }
    height = Math.max(height, boxes[l.at(-1)].y + boxes[l.at(-1)].height);
    x += width + GAP;
  }
  return {
    width: Math.ceil(x - GAP + MARGIN),
    height: height + MARGIN,
    boxes,
    edges: links.map(([from, to]) => ({ from, to })),
    frames: [],
  };
}
