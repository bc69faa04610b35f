// Secrets and variables of the namespace.
import { ask, SECRET, VARIABLE } from "./host.js";
import { parse } from "./json.js";
import { current } from "./current.js";

/** Returns the value of a secret that the task names in its option secrets. */
export const secret = (name) => ask(current().host, SECRET, name);

/** Returns the value of a variable, or undefined if it does not exist. */
export function variable(name) {
  const text = ask(current().host, VARIABLE, name);
  return text ? parse(text) : undefined;
}
