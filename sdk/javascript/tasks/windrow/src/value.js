// Values in a workflow that are known only during a run: results, parameters and expressions of them.
import { DefinitionError, lineOf } from "./errors.js";
import { checkValue, stringify } from "./json.js";

/** What the function of a workflow can do with a value. The upload refuses everything else. */
export const ALLOWED =
  "A workflow is a graph, so its results and parameters are known only during the run. Its function can pass them to a step, " +
  "select a property, put them into a template literal, and use them in step.when(…) or task.map(…). " +
  "Do anything else in a task, or write a durable function, which is ordinary JavaScript";

// The first refusal for the current workflow. It counts even if a helper has caught it, or if it has only rejected a promise.
let refused;

/** Returns the error for something that is not allowed. fix is an allowed way to write it, if there is one. */
function refusal(what, fix) {
  const error = new DefinitionError(`a workflow cannot ${what}${fix ? ": " + fix : ""}. ${ALLOWED}`);
  refused ??= error;
  return error;
}

// A value in a text, until the text becomes part of a definition: its number and its code. The letters and the space
// do not survive methods such as toLowerCase, so that a changed text no longer counts as a use of the value.
const OPEN = "\ufdd0Aa ",
  CLOSE = "\ufdd1";
const embedded = new RegExp(`${OPEN}(\\d+):([^${CLOSE}]*)${CLOSE}`, "g");

const codes = new WeakMap(); // the expression of each value
const numbers = new WeakMap();
let count = 0;

// JavaScript cannot intercept if, ===, ! or typeof. So each value that the function selects must reach the definition,
// and so must each text that it makes of one.
// This has the others by their numbers, with an error that knows their line.
const unused = new Map();

/** The canvases that the function has built but not used, each with an error that knows its line. */
export const droppedCanvases = new Map();

/** Returns the expression of a value, which now counts as used. */
function use(of) {
  unused.delete(numbers.get(of));
  return codes.get(of);
}

/** Replaces the values in a text, which now count as used. */
function useAll(text, write) {
  return text.replace(embedded, (_, number, code) => {
    unused.delete(Number(number));
    return write(code);
  });
}

/** Throws if the function of the workflow has gone on after a refusal, or has only looked at a value. */
export function checkUsed() {
  if (refused) throw new DefinitionError(`${lineOf(refused)}: ${refused.message}`);
  for (const place of unused.values()) {
    const fix = "pass it to a step, write a condition such as step.when(`${count} > 0`), or remove it";
    throw new DefinitionError(`${lineOf(place)}: ${refusal("test or change this value in JavaScript", fix).message}`);
  }
}

const keywords = new Set(
  "as break const continue else false for function if import in let loop null package namespace return true var void while".split(
    " ",
  ),
);

/** Returns the code that selects a part of an object or a list. */
export function member(name) {
  if (/^\d+$/.test(name)) return `[${name}]`;
  return /^[A-Za-z_]\w*$/.test(name) && !keywords.has(name) ? "." + name : `[${JSON.stringify(name)}]`;
}

/** Returns a value with an expression. Its properties are its parts. Only a step has methods, and need not be used. */
export function value(code, methods) {
  const refuse = (what, fix) => () => {
    throw refusal(what, fix);
  };
  const text = () => `${OPEN}${track()}:${use(proxy)}${CLOSE}`;
  const proxy = new Proxy(
    {},
    {
      get(_, key) {
        if (methods && Object.hasOwn(methods, key)) return methods[key];
        if (key === "toString") return text;
        if (key === Symbol.toPrimitive) return (hint) => (hint === "string" ? text() : cannotCompute());
        if (key === Symbol.iterator) throw refusal("loop over this value", "run a task for each item with task.map(…)");
        if (key === "toJSON") throw refusal("convert this value, or use it in an option");
        if (key === "then") {
          if (building) refusal("await a step", "remove async and await, and order steps with second().after(first)");
          return undefined; // an error would only reject the promise
        }
        return typeof key === "symbol" ? undefined : value(use(proxy) + member(key));
      },
      set: refuse("assign to a property of this value", "set the options of a step with step.set({…})"),
      deleteProperty: refuse("delete a property of this value"),
      has: refuse("search this value with in"),
      ownKeys: refuse("list or spread the properties of this value"),
      getOwnPropertyDescriptor: refuse("inspect the properties of this value"),
    },
  );
  codes.set(proxy, code);
  if (!methods) numbers.set(proxy, track());
  return proxy;
}

/** Returns the number for a new value or text, which counts as unused for now. */
function track() {
  if (building) unused.set(count, new Error());
  return count++;
}

function cannotCompute() {
  throw refusal("compute with this value in JavaScript", "write an expression such as `${count} > 100`");
}

export const isValue = (other) => codes.has(other);

/** Returns the expression of a condition: a value, or a text that can contain values. */
export function condition(of) {
  if (isValue(of)) return use(of);
  if (typeof of === "string") return useAll(of, (code) => code);
  if (typeof of === "boolean") return String(of);
  throw new DefinitionError(
    `${JSON.stringify(of)} is not a condition: use a result, or a text such as \`\${count.rows} > 0\``,
  );
}

// Dollar signs before a value would escape its "${".
const dollars = new RegExp(`[$]+(?=${OPEN})`, "g");

/** Returns a value as a part of a definition: JSON with expressions in its texts. */
export function template(of) {
  if (isValue(of)) return "${" + use(of) + "}";
  if (typeof of === "string") {
    const escaped = of.replaceAll("${", () => "$${").replace(dollars, (signs) => "${'" + signs + "'}");
    const text = useAll(escaped, (code) => "${" + code + "}");
    if (/[\ufdd0\ufdd1]/.test(text)) throw refusal("change a string that contains a result or a parameter");
    return of.startsWith(OPEN) && of.indexOf(CLOSE) === of.length - 1 ? text + "${''}" : text; // a text stays a text
  }
  checkValue(of);
  if (of === null || typeof of !== "object") return of;
  if (typeof of.toJSON === "function") return template(of.toJSON());
  if (Array.isArray(of)) return of.map(template);
  if (Object.keys(of).some((key) => key.includes(OPEN)))
    throw refusal("use a result or a parameter as a key", "build the object in a task");
  return Object.fromEntries(
    Object.entries(of)
      .filter(([, part]) => part !== undefined)
      .map(([key, part]) => [key, template(part)]),
  );
}

let building = false;

/** Sets whether the function of a workflow runs at the moment. */
export function setBuilding(on) {
  building = on;
  refused = undefined;
  unused.clear();
  droppedCanvases.clear();
}

export const isBuilding = () => building;

/** Returns the arguments of a call as JSON, which can contain expressions while a workflow is built. */
export const toJSON = (of) => (building ? template(of) : JSON.parse(stringify(of)));

/** Reports whether a part of a definition has no expressions. */
export const isConstant = (of) =>
  !JSON.stringify(of ?? null)
    .replaceAll("$${", "")
    .includes("${");
