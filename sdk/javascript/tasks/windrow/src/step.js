// The steps of a workflow, while its function runs.
import { ALLOWED, checkUsed, condition, droppedCanvases, isValue, member, setBuilding, value } from "./value.js";
import { checkOrder } from "./order.js";
import { checkSource } from "./source.js";
import { DefinitionError, lineOf } from "./errors.js";
import { wire } from "./wire.js";

// A step in a definition, until all steps have their final names.
const mark = /(tasks)?\ufdd2(\d+)\ufdd3/g;
// A step in an expression that the user has written, within JSON.
const written = /\btasks(?:\.(\w+)|\[\\"([\w-]+)\\"\])\.(?:result|state|error|files|stdout|exit_code)\b/g;

const names = new WeakMap(); // the mark of each step, and the path of each group

let builder;

/** Returns the workflow whose function runs at the moment. */
function current() {
  if (builder) return builder;
  throw new DefinitionError("this works only in the function of a workflow");
}

/** Returns the name of a step or a group in a definition. */
function place(of) {
  const name = typeof of === "string" ? of : names.get(of);
  if (name) return name;
  throw new DefinitionError("expected a step, a group or its name");
}

const listed = (of) => (Array.isArray(of) && !isValue(of) ? of : [of]);
export const places = (of) => listed(of).map(place);

/** Returns the names of steps, groups and lists of them, and notes that they can run at the same time. */
export function sideBySide(steps) {
  const all = steps.flatMap(places);
  if (all.length > 1) current().parallel.push(all);
  return all;
}

/** Makes steps run after a branch. Each side is a step or a list of steps. */
export function addSides(branch, sides) {
  for (const step of sides.flatMap(listed)) step.after(branch);
  current().alternatives.push(sides.map((side) => sideBySide([side])));
}

/** Refuses the rule with which a step would ignore the order that the function gives it. */
export function checkTriggerRule(options) {
  if (wire(options).trigger_rule === "always") {
    throw new DefinitionError(
      'a step with the rule "always" waits for nothing, and starts with the run: use triggerRule: "all_done"',
    );
  }
}

/** Converts the options of a step or a group. */
function settings({ teardownOf, ...options }) {
  checkTriggerRule(options);
  return { ...wire(options), ...(teardownOf && { teardown_of: places(teardownOf) }) };
}

/** Adds a step. As a value, it is the step's result, so that steps that use it run after it. */
export function addStep(name, node) {
  const { steps, path, conditions } = current();
  const entry = {
    task: name,
    name: name.replace(/\W/g, "_"),
    named: false,
    node: { ...node },
    blocks: [...conditions],
    line: lineOf(new Error()),
  };
  const id = `\ufdd2${steps.length}\ufdd3`;
  steps.push(entry);
  if (path) entry.node.group = path;
  if (conditions.length) entry.node.when = conditions.map((code) => `(${code})`).join(" && ");
  const step = value(`tasks${id}.result`, {
    named(other) {
      Object.assign(entry, { name: other, named: true });
      return step;
    },
    after(...others) {
      entry.node.after = [...(entry.node.after ?? []), ...sideBySide(others)];
      return step;
    },
    when(of) {
      const above = entry.node.when;
      entry.node.when = above ? `(${above}) && (${condition(of)})` : condition(of);
      return step;
    },
    set(options) {
      Object.assign(entry.node, settings(options));
      return step;
    },
  });
  names.set(step, id);
  return step;
}

/** Puts the steps that a function adds into a group. The options apply to all of them. */
export function group(name, options, add) {
  if (typeof options === "function") [options, add] = [{}, options];
  const { groups, path: above } = current(),
    path = above ? `${above}.${name}` : name;
  if (Object.hasOwn(groups, path)) throw new DefinitionError(`two groups are called ${path}: rename one of them`);
  groups[path] = settings(options);
  builder.path = path;
  run(add);
  builder.path = above;
  const result = {
    after(...others) {
      groups[path].after = [...(groups[path].after ?? []), ...sideBySide(others)];
      return result;
    },
  };
  names.set(result, path);
  return result;
}

/** Runs the steps that a function adds only if a condition is true. Otherwise they are skipped. */
export function when(of, add) {
  current().conditions.push(condition(of));
  run(add);
  builder.conditions.pop();
}

/** Calls a function that adds steps. It runs during the upload, so it can neither wait nor catch anything in a run. */
function run(add, ...args) {
  if (/^(Async|Generator)/.test(add.constructor.name)) throw notOrdinary();
  const returned = add(...args);
  if (returned instanceof Promise) throw notOrdinary();
  builder.functions.push(add);
  return returned;
}

const notOrdinary = () =>
  new DefinitionError(
    "its function must not be async or a generator, because it only lists the steps. To await results, write a durable function with task",
  );

/** Calls the function of a workflow, and returns its steps and groups as in a definition. */
export function build(add, defaults) {
  if (builder) throw new DefinitionError("a workflow cannot be defined in another one");
  builder = { steps: [], groups: {}, path: "", conditions: [], parallel: [], alternatives: [], functions: [] };
  const params = value("params");
  setBuilding(true);
  try {
    const returned = atItsLine(() => run(add, params));
    checkUsed();
    const stepNames = builder.steps.map((step) => step.task);
    for (const called of builder.functions) checkSource(called, stepNames);
    if (!builder.steps.length) throw new DefinitionError("it has no steps: call a task in its function");
    const final = finalNames(builder.steps);
    check(builder, final, returned, defaults);
    const built = definition(builder, final);
    for (const place of droppedCanvases.values()) {
      throw new DefinitionError(
        `${lineOf(place)}: this line builds a canvas, which adds no step: call the task itself, as in price(order)`,
      );
    }
    return built;
  } finally {
    builder = undefined;
    setBuilding(false);
  }
}

/** Calls a function, and adds the user's line to its error. */
function atItsLine(call) {
  try {
    return call();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const callsValue = !(error instanceof DefinitionError) && error.message.includes("not a function"); // such as rows.filter(…)
    error.message = `${lineOf(error)}: ${error.message}${callsValue ? ". " + ALLOWED : ""}`;
    throw error;
  }
}

/** Returns the name of each step. A name that is taken gets a number. */
function finalNames(steps) {
  const taken = new Set(steps.filter((step) => step.named).map((step) => step.name)),
    final = [];
  for (const { name: wanted, named, line } of steps) {
    let name = wanted;
    for (let n = 2; !named && taken.has(name); n++) name = `${wanted}_${n}`;
    if (named && final.includes(name))
      throw new DefinitionError(`${line}: two steps are called ${name}: rename one of them`);
    taken.add(name);
    final.push(name);
  }
  return final;
}

/** Checks that the graph means what its function seems to say. */
function check({ steps: entries, groups, parallel, alternatives }, final, returned, defaults) {
  const numbers = new Map(
    final.flatMap((name, i) => [
      [name, i],
      [`\ufdd2${i}\ufdd3`, i],
    ]),
  );
  const members = (name) => {
    if (numbers.has(name)) return [numbers.get(name)];
    return entries.flatMap(({ node }, i) => (`${node.group}.`.startsWith(`${name}.`) ? [i] : []));
  };
  const steps = entries.map((step) => {
    const text = JSON.stringify(step.node);
    const marked = [...text.matchAll(mark)].filter(([, inExpression]) => inExpression).map(([, , i]) => Number(i));
    return { ...step, inputs: [...marked, ...[...text.matchAll(written)].flatMap(([, a, b]) => members(a ?? b))] };
  });
  for (const step of steps) {
    const around = Object.entries(groups).flatMap(([path, options]) =>
      `${step.node.group}.`.startsWith(`${path}.`) ? [options] : [],
    );
    const hasRule = step.node.teardown_of || [step.node, ...around, defaults].some((options) => options.trigger_rule);
    const precedes = (step.node.after ?? [])
      .map((name) => numbers.get(name))
      .filter((i) => i !== undefined && !step.inputs.includes(i));
    if (!hasRule) for (const i of precedes) checkBlocks(steps[i], step);
  }
  const awaited = new Set(
    [...steps.map(({ node }) => node), ...Object.values(groups)].flatMap(({ after = [] }) => after.flatMap(members)),
  );
  for (const i of steps.flatMap(({ inputs }) => inputs)) awaited.add(i);
  const last = steps.flatMap(({ node }, i) => (awaited.has(i) || node.teardown_of ? [] : [i]));
  const results = returnedSteps(
    returned,
    last.map((i) => final[i]),
    (step) => final[members(names.get(step))[0]],
  );
  checkOrder({ steps, groups, members, parallel, alternatives, returned: results.flatMap(members) });
}

/** Throws if the first step is in a workflow.when block whose condition the second lacks. */
function checkBlocks(first, second) {
  if (first.blocks.every((code) => second.node.when?.includes(code))) return;
  throw new DefinitionError(
    `${second.line}: ${second.name} is outside the workflow.when block of ${first.name}, but would be skipped together with it: ` +
      'move it into the block, or add .set({ triggerRule: "none_failed" }) to run it in both cases',
  );
}

/** Returns the names of the steps whose results the function returns. It throws unless they form the result of the run. */
function returnedSteps(returned, last, nameOf) {
  const isObject = !isValue(returned) && returned?.constructor === Object;
  const given = isValue(returned) ? [[last[0], returned]] : isObject ? Object.entries(returned) : [];
  if (!given.some(([, part]) => isValue(part))) return [];
  if (given.length === last.length && given.every(([name, step]) => last.includes(name) && nameOf(step) === name))
    return last;
  throw new DefinitionError(
    `the result of a run comes from its last steps (${last.join(", ")}), but the function returns something else: ` +
      "return nothing, a step that runs after all others, or an object with these keys",
  );
}

/** Returns the steps and groups with their final names. */
function definition({ steps, groups }, final) {
  const text = JSON.stringify({
    tasks: Object.fromEntries(steps.map(({ node }, i) => [final[i], node])),
    ...(Object.keys(groups).length && { groups }),
  });
  // A name is part of a JSON text here, so the quotes of ["my-step"] need a backslash.
  return JSON.parse(
    text.replace(mark, (_, inExpression, i) =>
      inExpression ? "tasks" + JSON.stringify(member(final[i])).slice(1, -1) : final[i],
    ),
  );
}
