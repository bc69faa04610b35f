// The manifest lists what a module contains; see docs/reference/abi.md.
import { schedules } from "./schedule.js";
import { tasks } from "./task.js";
import { wire } from "./wire.js";
import { workflows } from "./workflow.js";

/** Returns the manifest of the module. */
export function manifest() {
  return {
    abi: 1,
    tasks: [...tasks.values()].map(entry),
    ...(workflows.size && { workflows: [...workflows.values()].map((define) => define()) }),
    ...(schedules.size && { schedules: [...schedules.values()] }),
  };
}

const prefixed = (kind, names) => [names].flat().map((name) => `${kind}:${name}`);

function entry({ name, options }) {
  const { description, params, capabilities = [], connections = [], secrets = [], network = [], ...defaults } = options;
  const needs = [
    ...capabilities,
    ...prefixed("connection", connections),
    ...prefixed("secret", secrets),
    ...prefixed("network", network),
  ];
  try {
    return {
      name,
      ...(description && { description }),
      ...(params && { params }),
      ...(Object.keys(defaults).length && { defaults: wire(defaults) }),
      ...(needs.length && { capabilities: needs }),
    };
  } catch (error) {
    error.message = `task ${name}: ${error.message}`;
    throw error;
  }
}
