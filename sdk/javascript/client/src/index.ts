export type * from "./api.js";
export * from "./client.js";
export type * from "./options.js";
export type { TaskUpdate } from "./options.js"; // adds the type to that of the API
export { newIdempotencyKey, type Options } from "./connection.js";
export * from "./errors.js";
