// Tasks: functions that a node can run.
import { mapped, signature } from "./canvas.js";
import { DefinitionError } from "./errors.js";
import { each } from "./workflow.js";
import { addStep } from "./step.js";
import { argumentsOf } from "./input.js";
import { isBuilding, isConstant } from "./value.js";

/** The tasks of this module by name. */
export const tasks = new Map();

const valid = /^[A-Za-z_][A-Za-z0-9_.-]{0,254}$/;

/**
 * Makes a function a task of the module. The options apply to all calls that do not set them:
 * task("price", { retry: 3, queue: "reports" }, async (order) => …). It is still a function that you can call.
 */
export function task(name, options, handler) {
  if (typeof options === "function") [options, handler] = [{}, options];
  if (typeof name !== "string" || !valid.test(name)) {
    throw new DefinitionError(
      `${JSON.stringify(name)} is not a name for a task: use letters, digits, _, . and -, and start with a letter`,
    );
  }
  if (typeof handler !== "function") throw new DefinitionError(`task ${name}: the last argument must be its function`);
  if (tasks.has(name)) throw new DefinitionError(`two tasks are called ${name}: rename one of them`);
  const made = create(name, "." + name, handler, options ?? {});
  tasks.set(name, made);
  return made;
}

/** Returns a task of another module, to start it or to use it in a workflow: external("mail.send").delay("ann"). */
export function external(name) {
  return create(
    name.slice(name.indexOf(".") + 1),
    name,
    () => {
      throw new TypeError(`${name} is a task of another module: start it with delay, or use it in a workflow`);
    },
    {},
  );
}

function create(name, fullName, handler, options) {
  const call = (...args) => (isBuilding() ? step(call, args) : handler(...args));
  const methods = {
    fullName,
    handler,
    options,
    /** Returns a signature: a call for a canvas. In a chain, the result of the previous task comes before its arguments. */
    s: (...args) => signature(fullName, args),
    /** Returns an immutable signature, which does not receive the result of the previous task. */
    si: (...args) => signature(fullName, args, { immutable: true }),
    /** Starts the task from another task, and returns its run. */
    delay: (...args) => call.s(...args).delay(),
    /** Runs the task for each item: as a step of a workflow, or else as a canvas. */
    map: (items, settings) =>
      isBuilding() ? each(name, { task: fullName }, items, settings) : mapped("map", fullName, items),
    starmap: (items) => mapped("starmap", fullName, items),
    chunks: (items, size) => mapped("chunks", fullName, items, { size }),
  };
  return Object.defineProperty(Object.assign(call, methods), "name", { value: name });
}

function step(task, args) {
  const { form } = task.s(...args);
  if (isConstant(form.args)) {
    try {
      argumentsOf(form, task.options.params, true); // finds mistakes at the upload
    } catch (error) {
      throw new DefinitionError(`task ${task.name}: ${error.message}`);
    }
  }
  return addStep(task.name, form);
}
