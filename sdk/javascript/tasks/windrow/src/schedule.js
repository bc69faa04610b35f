// Schedules of single tasks and canvases. Those of workflows are options of the workflow.
import { DefinitionError } from "./errors.js";
import { formOf } from "./canvas.js";
import { wire } from "./wire.js";

/** The definitions of all schedules by name. */
export const schedules = new Map();

/** Converts the options of a workflow that describe its schedule. */
export function timing({ schedule, timezone, ...options }) {
  if (timezone) schedule = typeof schedule === "string" ? { cron: schedule, timezone } : { ...schedule, timezone };
  return schedule === undefined ? options : { ...options, schedule };
}

/** Runs a canvas at the ticks of a schedule: schedule("nightly", { cron: "0 3 * * *" }, report.s(1)). */
export function schedule(name, when, canvas) {
  if (schedules.has(name)) throw new DefinitionError(`two schedules are called ${name}: rename one of them`);
  const form = formOf(canvas),
    options = typeof when === "string" ? { cron: when } : wire(when);
  schedules.set(name, { name, ...options, ...(form.task ? form : { canvas: form }) });
}
