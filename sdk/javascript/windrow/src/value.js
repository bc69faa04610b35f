// Values in a workflow that are known only during a run: results, parameters and expressions of them.
import { DefinitionError } from "./errors.js";

// Characters around the code of a value in a text, until the text becomes part of a definition.
const OPEN = "\ufdd0", CLOSE = "\ufdd1";
const embedded = new RegExp(`${OPEN}([^${CLOSE}]*)${CLOSE}`, "g");

const codes = new WeakMap(); // the expression of each value

const keywords = new Set("as break const continue else false for function if import in let loop null package namespace return true var void while".split(" "));

/** Returns the code that selects a part of an object or a list. */
export function member(name) {
  if (/^\d+$/.test(name)) return `[${name}]`;
  return /^[A-Za-z_]\w*$/.test(name) && !keywords.has(name) ? "." + name : `[${JSON.stringify(name)}]`;
}

/** Returns a value with an expression. Its properties are its parts, except for the names of its methods. */
export function value(code, methods = {}) {
  const proxy = new Proxy(methods, {
    get(_, key) {
      if (Object.hasOwn(methods, key)) return methods[key];
      if (key === "toString") return () => OPEN + code + CLOSE;
      if (key === Symbol.toPrimitive) return (hint) => primitive(code, hint);
      if (key === Symbol.iterator) throw new DefinitionError(`${code} is known only during the run: run a task for each item with task.map(…)`);
      return typeof key === "symbol" || key === "then" || key === "toJSON" ? undefined : value(code + member(key));
    },
  });
  codes.set(proxy, code);
  return proxy;
}

function primitive(code, hint) {
  if (hint === "string") return OPEN + code + CLOSE;
  throw new DefinitionError(`${code} is known only during the run, so JavaScript cannot compute with it: write a text such as \`\${value} > 100\``);
}

export const isValue = (other) => codes.has(other);

/** Returns the expression of a condition: a value, or a text that can contain values. */
export function condition(of) {
  if (isValue(of)) return codes.get(of);
  if (typeof of === "string") return of.replace(embedded, "$1");
  if (typeof of === "boolean") return String(of);
  throw new DefinitionError(`${JSON.stringify(of)} is not a condition: use a result, or a text such as \`\${count.rows} > 0\``);
}

// Dollar signs before a value would escape its "${".
const dollars = new RegExp(`[$]+(?=${OPEN})`, "g");

/** Returns a value as a part of a definition: JSON with expressions in its texts. */
export function template(of) {
  if (isValue(of)) return "${" + codes.get(of) + "}";
  if (typeof of === "string") {
    const text = of.replaceAll("${", () => "$${").replace(dollars, (signs) => "${'" + signs + "'}").replace(embedded, "${$1}");
    return of.startsWith(OPEN) && of.indexOf(CLOSE) === of.length - 1 ? text + "${''}" : text; // a text stays a text
  }
  if (of === null || typeof of !== "object") return of;
  if (typeof of.toJSON === "function") return template(of.toJSON());
  if (Array.isArray(of)) return of.map(template);
  return Object.fromEntries(Object.entries(of).filter(([, part]) => part !== undefined).map(([key, part]) => [key, template(part)]));
}

let building = false;

/** Sets whether the function of a workflow runs at the moment. */
export const setBuilding = (on) => (building = on);
export const isBuilding = () => building;

/** Returns the arguments of a call as JSON, which can contain expressions while a workflow is built. */
export const toJSON = (of) => (building ? template(of) : JSON.parse(JSON.stringify(of)));

/** Reports whether a part of a definition has no expressions. */
export const isConstant = (of) => !JSON.stringify(of ?? null).replaceAll("$${", "").includes("${");
