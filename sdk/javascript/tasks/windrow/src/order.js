// Checks that a workflow does not rely on the order of its lines.
//
// Only dependencies order steps. A step whose result nobody uses is there for its effect, so a reader expects it to end
// before the steps on later lines begin. The same goes for an approval, even if its answer is used. The workflow must
// therefore order each such pair, or declare it as parallel.
//
// A set of steps is a BigInt here, with the bit 1n << i for the step with the number i.
import { DefinitionError } from "./errors.js";

const bit = (number) => 1n << BigInt(number);
const union = (sets) => sets.reduce((a, b) => a | b, 0n);

/** Returns the numbers of the steps in a set, in ascending order. */
const numbers = (set) => [...set.toString(2)].reverse().flatMap((digit, i) => (digit === "1" ? [i] : []));

/**
 * Throws for the first pair of steps that is neither ordered nor declared as parallel.
 *
 * Each step has a name, a line, a node, and the numbers of its inputs. members returns the numbers of the steps that a
 * name in after stands for. parallel and alternatives have lists of such names, and of the sides of branches.
 */
export function checkOrder({ steps, groups, members, parallel, alternatives, returned }) {
  const upstream = dependencies(steps, groups, members);
  let [before, after] = closures(upstream);
  if (!before) return; // the server reports the cycle
  const teardowns = steps.flatMap(({ node }, i) => (node.teardown_of && !node.after ? [i] : []));
  for (const i of teardowns) {
    // It waits for everything downstream of its setups, within its group.
    const { teardown_of: setups, group } = steps[i].node;
    const scope = group ? union(members(group).map(bit)) : -1n;
    const downstream = union(setups.flatMap(members).map((setup) => after[setup]));
    upstream[i].push(...numbers(downstream & scope & ~union(teardowns.map(bit))));
  }
  if (teardowns.length) [before, after] = closures(upstream);
  if (!before) return;

  const related = steps.map((_, i) => before[i] | after[i]);
  const path = (names, neighbours) => union(names.flatMap(members).map((i) => bit(i) | neighbours[i]));
  for (const names of parallel)
    addUnrelated(
      related,
      names.map((name) => path([name], before)),
    );
  for (const sides of alternatives)
    addUnrelated(
      related,
      sides.map((side) => path(side, after)),
    );

  const used = new Set([...returned, ...steps.flatMap((step) => step.inputs)]);
  for (const [i, step] of steps.entries()) {
    const isForEffect = !used.has(i) || step.node.approve;
    if (!isForEffect || step.node.teardown_of) continue;
    const unorderedLater = (bit(steps.length) - bit(i + 1)) & ~related[i];
    if (unorderedLater) throw unordered(step, steps[numbers(unorderedLater)[0]]);
  }
}

function unordered(first, second) {
  const [a, b] = [`${first.name}(…)`, `${second.name}(…)`];
  let order = `const first = ${a}; ${b}.after(first)`;
  if (first.node.approve) {
    order = `${b}.when(answer.approved)`;
  } else if (canBeSkippedAlone(first.node, second.node)) {
    order += `.set({ triggerRule: "none_failed" }), so that ${second.name} also runs if ${first.name} is skipped`;
  }
  return new DefinitionError(
    `${first.line}: ${second.name} (${second.line}) could run before ${first.name} has finished, because the order of lines ` +
      `does not order steps. To run them in order, write ${order}. To run them side by side, write workflow.parallel(${a}, ${b})`,
  );
}

/** Reports whether the first step has a condition that the second lacks, or only reacts to failures. */
function canBeSkippedAlone(first, second) {
  const reactsToFailures = ["one_failed", "all_failed"].includes(first.trigger_rule);
  return reactsToFailures || !(second.when ?? "").includes(first.when ?? "");
}

/** Returns the numbers of the steps for which each step waits. Steps that wait for a group do not wait for its teardowns. */
function dependencies(steps, groups, members) {
  const awaited = (names = []) =>
    names.flatMap((name) => members(name).filter((i) => !(name in groups && steps[i].node.teardown_of)));
  const upstream = steps.map(({ node, inputs }) => [...inputs, ...awaited(node.after), ...awaited(node.teardown_of)]);
  for (const [path, { after }] of Object.entries(groups)) {
    for (const i of members(path)) upstream[i].push(...awaited(after));
  }
  return upstream;
}

/** Returns for each step those that run before it, and those that run after it. For a cycle, it returns neither. */
function closures(upstream) {
  const downstream = upstream.map(() => []);
  upstream.forEach((ups, i) => ups.forEach((up) => downstream[up].push(i)));
  const open = upstream.map((ups) => ups.length);
  const order = open.flatMap((count, i) => (count ? [] : [i]));
  for (const i of order) {
    for (const down of downstream[i]) if (--open[down] === 0) order.push(down);
  }
  if (order.length < upstream.length) return [];
  const reachable = (edges, sequence) => {
    const found = edges.map(() => 0n);
    for (const i of sequence) found[i] = union(edges[i].map((other) => bit(other) | found[other]));
    return found;
  };
  return [reachable(upstream, order), reachable(downstream, [...order].reverse())];
}

/** Allows two steps to be unordered if each is on one of the paths that does not have the other. */
function addUnrelated(related, paths) {
  let seen = 0n,
    shared = 0n;
  for (const path of paths) {
    shared |= seen & path;
    seen |= path;
  }
  for (const path of paths) {
    for (const i of numbers(path & ~shared)) related[i] |= seen & ~path;
  }
  for (const i of numbers(shared)) {
    const onOtherPaths = union(paths.filter((path) => !(path & bit(i))));
    const onAllOwnPaths = paths.filter((path) => path & bit(i)).reduce((a, b) => a & b);
    related[i] |= onOtherPaths & ~onAllOwnPaths;
  }
}
