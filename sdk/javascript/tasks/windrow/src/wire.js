// Converts options to the names of the HTTP API: softTimeout becomes soft_timeout.
import { durationOptions, mapOptions } from "./declared.js";
import { duration } from "./duration.js";

// The values of these fields belong to the user.
const data = new Set([...mapOptions, "args", "kwargs", "input", "env", "params", "form", "default", "items", "over"]);
// The keys of these objects are names.
const named = new Set(["groups", "tasks"]);
const durations = new Set([...durationOptions, "run_ttl", "every", "deadline", "before", "for", "after"]);

const snake = (name) => name.replace(/[A-Z]/g, (letter) => "_" + letter.toLowerCase());

/** Returns options as the HTTP API expects them. */
export function wire(options) {
  if (Array.isArray(options)) return options.map(wire);
  if (options === null || typeof options !== "object" || options.toJSON) return options;
  const result = {};
  for (const [key, value] of Object.entries(options)) {
    if (value === undefined) continue;
    const name = snake(key);
    if (data.has(name)) result[name] = value;
    else if (named.has(name)) result[name] = Object.fromEntries(Object.entries(value).map(([k, v]) => [k, wire(v)]));
    else if (durations.has(name) && !Array.isArray(value) && typeof value !== "object")
      result[name] = duration(value, key);
    else if (name === "retry" && value !== null && typeof value === "object") result[name] = { max: 3, ...wire(value) };
    else result[name] = wire(value);
  }
  return result;
}
