// The errors with which a task says what happens next.

/** An error with a type, which retry policies and callers see. */
export class TaskError extends Error {
  constructor(message = "", { type, ...options } = {}) {
    super(message, options);
    this.name = new.target.name;
    if (type) this.type = type;
  }
}

/** A permanent error: the task is not retried, whatever its retry policy says. */
export class Fatal extends TaskError {}

/** Asks for another attempt, after a delay or after that of the retry policy. */
export class Retry extends TaskError {
  constructor(message = "the task asked for another attempt", { after, ...options } = {}) {
    super(message, options);
    this.after = after;
  }
}

/** Ends the task as skipped, because there is nothing to do. */
export class Skip extends TaskError {
  type = "skipped";
}

/** The soft time limit has passed: finish now. */
export class SoftTimeout extends TaskError {}

/** The arguments do not match the schema of the task. It is never retried. */
export class InvalidArguments extends TaskError {
  type = "invalid_arguments";
}

/** The result cannot be converted to JSON. It is never retried. */
export class InvalidResult extends TaskError {
  type = "invalid_result";
}

/** A task or a workflow is defined in a way that cannot work. It refuses the upload. */
export class DefinitionError extends TypeError {
  name = "DefinitionError";
}

/** A run that the task has waited for has no result. */
export class RunError extends TaskError {}

/** The timeout of a wait is over. */
export class TimeoutError extends TaskError {}

/** The task was revoked. The pending waits throw it once, so that finally runs. The clean-up can wait again. */
export class Cancelled extends TaskError {
  type = "cancelled";
}

/** The host refused an operation. */
export class HostError extends TaskError {
  type = "error";
  constructor(code, message) {
    super(message);
    this.code = code;
  }
}

const permanent = [Cancelled, Fatal, Skip, InvalidArguments, InvalidResult];

/** Returns the type of anything that was thrown. */
function typeOf(error) {
  if (typeof error?.type === "string" && isType(error.type)) return error.type;
  if (error instanceof Fatal && error.name === "Fatal") return "fatal";
  return error instanceof Error && isType(error.name) ? error.name : "Error";
}

const isType = (text) => /^[A-Za-z_][A-Za-z0-9_.-]{0,63}$/.test(text);

/** Describes anything that was thrown, as the operation FAIL expects it. */
export function failure(error) {
  const report = { type: typeOf(error), message: messageOf(error) };
  if (permanent.some((kind) => error instanceof kind)) report.retry = false;
  if (error instanceof Retry) {
    report.retry = true;
    if (report.type !== "state_conflict") report.restart = true; // the SDK throws that one
    if (error.after !== undefined) report.after = error.after;
  }
  return report;
}

function messageOf(error) {
  if (error?.message === "fetch failed" && error.cause) return `fetch failed: ${messageOf(error.cause)}`;
  if (error instanceof Error) return error.message || error.name;
  try {
    return typeof error === "object" ? JSON.stringify(error) : String(error);
  } catch {
    return "an object without a text was thrown";
  }
}

let originalPlace; // only a sandbox runs bundles

/** Sets the function that finds a bundle's line and column in the user's files. */
export const mapBundles = (find) => (originalPlace = find);

/** Replaces the places in a bundle that a text names with those in the user's files. */
export const inSources = (text) =>
  text.replace(
    /(\/app\/.*?\.bundle\.mjs):(\d+)(?::(\d+))?/g,
    (place, bundle, line, column = Infinity) => originalPlace?.(bundle, Number(line), Number(column)) ?? place,
  );

/** Returns the lines of an error's stack that follow its message. */
const framesOf = (error) =>
  inSources(String(error.stack ?? "").replace(`: ${error.message}\n`, "\n"))
    .split("\n")
    .filter((line) => /^\s+at /.test(line));

/** Returns the text of an error with its stack and its causes, without the frames of this SDK. */
export function trace(error, depth = 0) {
  if (!(error instanceof Error)) return messageOf(error);
  const head = error.message ? `${error.name}: ${error.message}` : error.name;
  const frames = framesOf(error).filter((line) => !/\/sdk\/windrow\/|node:internal/.test(line));
  while (frames.at(-1)?.endsWith("(native)")) frames.pop(); // the event loop
  const lines = [head, ...frames.map((line) => line.replace("/app/", "")).slice(0, 30)];
  if (error.cause !== undefined && depth < 5) lines.push("Caused by: " + trace(error.cause, depth + 1));
  for (const inner of error.errors ?? []) if (depth < 5) lines.push("With: " + trace(inner, depth + 1));
  return lines.join("\n");
}

/** Returns the file and line of the user's code that is nearest to an error, such as "tasks.js:12". */
export function lineOf(error) {
  const own = framesOf(error).find(
    (line) => /:\d+/.test(line) && !/\/windrow\/(src|sandbox|platform)\/|node:internal/.test(line),
  );
  return own?.match(/([^\s(]+?:\d+)(:\d+)?\)?$/)?.[1].replace(/^\/app\/|^file:\/\//, "") ?? "its function";
}
