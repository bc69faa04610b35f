// What Node.js compares in a deep comparison, besides the properties that the package assert can see.
import { notSupported } from "windrow:sandbox";

// For these, the answer of Node.js depends on its internal fields.
const OPAQUE = new Set(["AbortSignal", "Blob", "CryptoKey", "File"]);

/** Compares the hidden state of two objects with the same tag. isEqual compares any two values. */
export function haveEqualState(a, b, isEqual) {
  const kind = a[Symbol.toStringTag];
  if (OPAQUE.has(kind)) throw notSupported(`comparing two objects of the type ${kind}`);
  if (kind === "KeyObject") return a.equals(b);
  if (a instanceof URL) return a.href === b.href;
  if (a instanceof RegExp) return a.lastIndex === b.lastIndex;
  if (!(a instanceof Error)) return true;
  return ["cause", "errors"].every((name) => a.propertyIsEnumerable(name) || isEqual(a[name], b[name]));
}
