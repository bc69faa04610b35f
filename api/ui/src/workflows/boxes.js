import { around } from './plan.js';

const HEIGHT = 46;
const WIDEST = 28; // characters

const short = (text) => (text.length > WIDEST ? `${text.slice(0, WIDEST - 1)}…` : text);

/**
 * boxesOf returns {all, links} for a plan. all has a box for each node and each
 * folded group, by its id. links lists the edges between boxes as [from, to].
 */
export function boxesOf(plan, folded) {
  const place = new Map(); // id of the box for each node
  const all = new Map();
  for (const n of plan.nodes.values()) {
    const group = around(n.group).findLast((p) => folded.has(p));
    const id = group ? `/${group}` : n.name;
    place.set(n.name, id);
    if (all.has(id)) continue;
    const inside = group ? group.slice(0, Math.max(group.lastIndexOf('.'), 0)) : n.group;
    const label = short(group ? group.slice(group.lastIndexOf('.') + 1) : n.name);
    all.set(id, {
      id,
      name: group ? undefined : n.name,
      group,
      names: group && plan.groups.get(group),
      label,
      kind: n.kind,
      rank: n.rank,
      inside,
      x: 0,
      y: 0,
      width: Math.max(132, 40 + 7.8 * label.length),
      height: HEIGHT,
    });
  }
  return { all, links: linksOf(plan, place) };
}

function linksOf(plan, place) {
  const found = new Map();
  for (const [name, from] of place) {
    for (const other of plan.nodes.get(name).before) {
      const to = place.get(other);
      if (to && to !== from) found.set(`${from} ${to}`, [from, to]);
    }
  }
  return [...found.values()];
}
