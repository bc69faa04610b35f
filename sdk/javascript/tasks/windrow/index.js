// Tasks and workflows of a Windrow module.
export { assetEvents, emit } from "./src/asset.js";
export { chain, chord, group } from "./src/canvas.js";
export { context, loadCheckpoint, progress, saveCheckpoint } from "./src/context.js";
export {
  Cancelled,
  DefinitionError,
  Fatal,
  HostError,
  InvalidArguments,
  InvalidResult,
  Retry,
  RunError,
  Skip,
  SoftTimeout,
  TaskError,
  TimeoutError,
} from "./src/errors.js";
export { files } from "./src/files.js";
export { http } from "./src/http.js";
export { defer, replace, sendSignal, sleep, waitFor } from "./src/run.js";
export * as schema from "./src/schema.js";
export { schedule } from "./src/schedule.js";
export { secret, variable } from "./src/setting.js";
export { state } from "./src/state.js";
export { external, task } from "./src/task.js";
export { workflow } from "./src/workflow.js";
