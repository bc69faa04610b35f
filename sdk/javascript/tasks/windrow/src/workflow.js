// Workflows: graphs of tasks, written as functions.
import { addSides, addStep, build, checkTriggerRule, group, places, sideBySide, when } from "./step.js";
import { Canvas, formOf } from "./canvas.js";
import { condition, isConstant, isValue, template, value } from "./value.js";
import { DefinitionError } from "./errors.js";
import { start as startRun } from "./run.js";
import { timing } from "./schedule.js";
import { wire } from "./wire.js";

/** Functions that return the definitions of all workflows, by name. */
export const workflows = new Map();

/**
 * Defines a workflow. The function runs once, at the upload. In it, a call of a task adds a step. In another workflow,
 * the function that workflow returns adds a step that runs this one.
 */
export function workflow(name, options, add) {
  if (typeof options === "function") [options, add] = [{}, options];
  if (typeof add !== "function") throw new DefinitionError(`workflow ${name}: the last argument must be its function`);
  if (workflows.has(name)) throw new DefinitionError(`two workflows are called ${name}: rename one of them`);
  workflows.set(name, () => define(name, options ?? {}, add));
  return child(name);
}

function define(name, { onSuccess, onFailure, onDeadline, ...options }, add) {
  try {
    checkTriggerRule(options.defaults ?? {});
    const callbacks = Object.entries({ on_success: onSuccess, on_failure: onFailure, on_deadline: onDeadline });
    return {
      name,
      ...timing(wire(options)),
      ...Object.fromEntries(
        callbacks.filter(([, tasks]) => tasks).map(([key, tasks]) => [key, [tasks].flat().map(called)]),
      ),
      ...build(add, wire(options.defaults ?? {})),
    };
  } catch (error) {
    error.message = `workflow ${name}: ${error.message}`;
    throw error;
  }
}

const called = (task) => (typeof task === "function" ? { task: task.fullName } : formOf(task));

function child(name) {
  const run = (params) => ({ workflow: { name, ...(params !== undefined && { params: template(params) }) } });
  const start = (params) => addStep(name, run(params));
  start.map = (over, options) => each(name, run(value("item")), over, options);
  start.delay = (params = {}) => startRun({ workflow: name, params });
  return start;
}

const given = (fields) => Object.fromEntries(Object.entries(fields).filter(([, field]) => field !== undefined));
const nameOf = (call) => call.task.slice(call.task.indexOf(".") + 1);

/** Returns the call of a signature. */
function callOf(run) {
  if (run instanceof Canvas && run.form.task) return run.form;
  throw new DefinitionError("expected a call of a task: use a signature such as price.s(order)");
}

/** Adds a step that runs a call or a workflow for each item of a list. */
export const each = (name, run, over, options = {}) =>
  addStep(name, { map: { ...wire(options), over: template(over), do: run } });

/** A condition, or a call whose result is one. */
const chosen = (of, key) => (of instanceof Canvas ? callOf(of) : { [key]: condition(of) });
const chooser = (fields, name) => (fields.task ? nameOf(fields) : name);

function choose(fields, sides) {
  const step = addStep(chooser(fields, "branch"), { branch: fields });
  addSides(step, sides);
  return step;
}

/** Returns the default of an approval or a signal, which a node does not evaluate. */
function constant(fallback) {
  if (isConstant(template(fallback))) return fallback;
  throw new DefinitionError("default must be a constant: use null for this part, and replace it in the next task");
}

Object.assign(workflow, {
  /** In a map: the item, and its position from 0. */
  item: value("item"),
  index: value("index"),
  /** In a loop: the result of the iteration before, or of this one in until. */
  result: value("result"),
  /** The run, with id, logical_date, data_interval_start and others. */
  run: value("run"),
  /** The variables of the namespace. */
  vars: value("vars"),
  external: child,
  group,
  when,
  /** Declares that steps or groups can run at the same time, and returns them as a list. */
  parallel(...steps) {
    sideBySide(steps);
    return steps.flatMap((part) => (Array.isArray(part) ? part : [part]));
  },
  /** Returns the value of an expression, which is a text that can contain other values. */
  expr: (text) => value(`(${condition(text)})`),
  state: (step) => value(`tasks${places(step)[0]}.state`),
  error: (step) => value(`tasks${places(step)[0]}.error`),
  map: (run, over, options) => each(nameOf(callOf(run)), callOf(run), over, options),
  loop: (run, { until, ...options }) =>
    addStep(nameOf(callOf(run)), { loop: { do: callOf(run), until: condition(until), ...wire(options) } }),
  branch(of, then = [], otherwise = []) {
    const [yes, no] = [then, otherwise].map((steps) => JSON.stringify(places(steps)));
    return choose({ choose: `${condition(of)} ? ${yes} : ${no}` }, [then, otherwise]);
  },
  choose: (run, ...steps) => choose(chosen(run, "choose"), steps),
  shortCircuit(of, options = {}) {
    const fields = chosen(of, "if");
    return addStep(chooser(fields, "short_circuit"), { short_circuit: { ...fields, ...wire(options) } });
  },
  latestOnly: () => addStep("latest_only", { short_circuit: { latest: true } }),
  wait(time) {
    const until = time !== null && typeof time === "object" && !isValue(time) ? time.until : undefined;
    return addStep("wait", { wait: until !== undefined ? { until: template(until) } : wire({ for: time ?? "0s" }) });
  },
  sensor({ poll, run, asset, before, node, states, ...options }) {
    const other = run && { workflow: run, ...wire(given({ before, states })), ...(node && { node: places(node)[0] }) };
    const fields = given({ poll: poll && callOf(poll), run: other, asset });
    return addStep(poll ? nameOf(fields.poll) : (run ?? asset), { sensor: { ...fields, ...wire(options) } });
  },
  approve: (subject, { default: fallback, ...options } = {}) =>
    addStep("approve", {
      approve: { subject: template(subject), ...wire(options), ...given({ default: constant(fallback) }) },
    }),
  signal: (name, { default: fallback, ...options } = {}) =>
    addStep(name, { signal: { name, ...wire(options), ...given({ default: constant(fallback) }) } }),
});
