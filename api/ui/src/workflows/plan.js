// The graph of a workflow: its nodes, their groups, and the edges from the
// server.

export const KINDS_OF_NODES = [
  'map',
  'branch',
  'short_circuit',
  'sensor',
  'wait',
  'approve',
  'signal',
  'workflow',
  'loop',
];

/** around returns the path of a group and of the groups around it, innermost first. */
export function around(path = '') {
  const all = [];
  for (let p = path; p; p = p.slice(0, Math.max(p.lastIndexOf('.'), 0))) all.push(p);
  return all;
}

/**
 * planOf returns {nodes, groups} for a workflow from the server. The nodes are
 * a map by name with {name, kind, task, group, after, before, rank}. The rank
 * is the number of nodes on the longest path to a node. The groups are a map
 * from paths to lists of names. Callbacks are omitted.
 * @param {Pick<import('../base/api.js').Workflow, 'definition' | 'upstream'>} workflow
 */
export function planOf({ definition, upstream = {} }) {
  const nodes = new Map();
  const groups = new Map();
  for (const path of Object.keys(definition.groups ?? {})) for (const p of around(path)) groups.set(p, []);
  for (const [name, n] of Object.entries(definition.tasks ?? {})) {
    const kind = KINDS_OF_NODES.find((k) => k in n) ?? 'task';
    nodes.set(name, {
      name,
      kind,
      task: n.task,
      about: n.description,
      group: n.group ?? '',
      after: new Set(),
      before: new Set(),
      rank: 0,
    });
    for (const p of around(n.group)) groups.set(p, [...(groups.get(p) ?? []), name]);
  }
  for (const [name, ups] of Object.entries(upstream)) {
    for (const up of ups) {
      if (!nodes.has(name) || !nodes.has(up)) continue;
      nodes.get(up).before.add(name);
      nodes.get(name).after.add(up);
    }
  }
  rank(nodes);
  return { nodes, groups };
}

function rank(nodes) {
  const open = new Map([...nodes.values()].map((n) => [n.name, n.after.size]));
  const ready = [...nodes.values()].filter((n) => !n.after.size);
  for (let i = 0; i < ready.length; i++) {
    for (const name of ready[i].before) {
      const next = nodes.get(name);
      next.rank = Math.max(next.rank, ready[i].rank + 1);
      open.set(name, open.get(name) - 1);
      if (!open.get(name)) ready.push(next);
    }
  }
}

/**
 * rowsOf lists the nodes as a tree of groups, in the order of execution. A
 * folded group has a single row.
 */
export function rowsOf(plan, folded) {
  const top = { items: [], rank: 0 };
  const found = new Map([['', top]]);
  const group = (path) => {
    let g = found.get(path);
    if (g) return g;
    g = { path, label: path.slice(path.lastIndexOf('.') + 1), items: [], rank: Infinity, names: plan.groups.get(path) };
    found.set(path, g);
    group(path.slice(0, Math.max(path.lastIndexOf('.'), 0))).items.push(g);
    return g;
  };
  for (const n of plan.nodes.values()) {
    group(n.group).items.push({ name: n.name, label: n.name, rank: n.rank, kind: n.kind });
    for (const p of around(n.group)) group(p).rank = Math.min(group(p).rank, n.rank);
  }
  const rows = [];
  const walk = (items, depth) => {
    for (const it of items.sort((a, b) => a.rank - b.rank)) {
      rows.push({ ...it, items: undefined, depth, folded: it.path && folded.has(it.path) });
      if (it.path && !folded.has(it.path)) walk(it.items, depth + 1);
    }
  };
  walk(top.items, 0);
  return rows;
}

/**
 * nearby returns a node with its upstream and downstream nodes, nearest first,
 * up to the given number.
 */
export function nearby(plan, name, most) {
  const seen = new Set([name]);
  for (const at of seen) {
    const n = plan.nodes.get(at);
    for (const other of [...n.after, ...n.before]) {
      if (seen.size >= most) return seen;
      seen.add(other);
    }
  }
  return seen;
}
