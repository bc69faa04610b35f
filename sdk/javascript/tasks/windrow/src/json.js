// JSON for the values that a task sends and receives. It refuses those that JSON would change without notice.
import { Fatal } from "./errors.js";

/** Throws a TypeError for a value that JSON.stringify would turn into {} or null. */
export function checkValue(value) {
  if (value instanceof Map) throw new TypeError("a Map cannot be sent as JSON: use Object.fromEntries(map)");
  if (value instanceof Set) throw new TypeError("a Set cannot be sent as JSON: use [...set]");
  if (value instanceof Promise) throw new TypeError("a Promise cannot be sent as JSON: await it");
  if (value instanceof ArrayBuffer) throw new TypeError("an ArrayBuffer cannot be sent as JSON: encode it as base64");
  if (value instanceof RegExp) throw new TypeError("a RegExp cannot be sent as JSON: use its source");
  if (value instanceof Error && JSON.stringify(value) === "{}")
    throw new TypeError(`an Error cannot be sent as JSON: throw it, or use its message (${value.message})`);
  const kind = value?.[Symbol.toStringTag]; // of a Response, a Blob or an iterator, for example
  if (kind && typeof value === "object" && !ArrayBuffer.isView(value) && JSON.stringify(value) === "{}")
    throw new TypeError(`a ${kind} cannot be sent as JSON: convert it to a string, an array or a plain object`);
  if (typeof value === "number" && !Number.isFinite(value))
    throw new TypeError(`${value} cannot be sent as JSON: use null or a string`);
  return value;
}

/** Works like JSON.stringify, with checkValue for each part. */
export function stringify(value) {
  const text = JSON.stringify(value);
  const isSuspect = text?.includes("{}") || text?.includes("null"); // a replacer is slow
  return isSuspect ? JSON.stringify(value, (_, part) => checkValue(part)) : text;
}

/** Works like JSON.parse, but throws a Fatal of this type rather than change the digits of an integer. */
export function parse(text, type = "invalid_value") {
  const value = JSON.parse(text);
  if (!hasLargeNumber(typeof value === "object" ? value : [value])) return value;
  for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[\d.eE+-]+/g)) {
    if (/^-?\d{16,}$/.test(token) && !isExact(token)) {
      throw new Fatal(`JavaScript would round the integer ${token}: send it as a string`, { type });
    }
  }
  return value;
}

/** Reports whether a number keeps both the digits and the value of an integer. 2 ** 60 prints other digits than it has. */
const isExact = (digits) => String(Number(digits)) === digits && BigInt(Number(digits)) === BigInt(digits);

const MAX_EXACT = Number.MAX_SAFE_INTEGER;

// Each attempt checks its envelope. Object.values, or a call for each value, would take a sixth of a tiny task's time.
function hasLargeNumber(container) {
  for (const key in container) {
    const value = container[key];
    if (typeof value === "number" && (value > MAX_EXACT || value < -MAX_EXACT)) return true;
    if (typeof value === "object" && Object.hasOwn(container, key) && hasLargeNumber(value)) return true;
  }
  return false;
}
