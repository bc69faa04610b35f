// structuredClone.

const errors = { Error, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError };

export function structuredClone(value, options) {
  const [transferred] = options?.transfer ?? [];
  if (transferred) throw new Error("the option transfer of structuredClone is not supported in Windrow: leave it out");
  return copy(value, new Map());
}

function refuse(value) {
  const text = typeof value === "symbol" ? value.toString() : String(value).slice(0, 80);
  throw new DOMException(`${text} could not be cloned.`, "DataCloneError");
}

function copy(value, seen) {
  if (typeof value === "function" || typeof value === "symbol") refuse(value);
  if (value === null || typeof value !== "object") return value;
  if (seen.has(value)) return seen.get(value);
  const keep = (result) => (seen.set(value, result), result);
  const kind = Object.prototype.toString.call(value).slice(8, -1);
  if (ArrayBuffer.isView(value)) {
    const buffer = copy(value.buffer, seen);
    return keep(new globalThis[kind](buffer, value.byteOffset, value.length ?? value.byteLength));
  }
  switch (kind) {
    case "Boolean":
    case "Number":
    case "String":
    case "BigInt":
      return keep(Object(value.valueOf()));
    case "Date":
      return keep(new Date(value.getTime()));
    case "RegExp":
      return keep(new RegExp(value.source, value.flags));
    case "ArrayBuffer":
      return keep(value.slice(0));
    case "Map": {
      const result = keep(new Map());
      for (const [k, v] of [...value]) result.set(copy(k, seen), copy(v, seen));
      return result;
    }
    case "Set": {
      const result = keep(new Set());
      for (const v of [...value]) result.add(copy(v, seen));
      return result;
    }
    case "Blob":
    case "File":
    case "CryptoKey":
    case "KeyObject":
      return value; // immutable
    case "Promise":
    case "WeakMap":
    case "WeakSet":
    case "WeakRef":
    case "Generator":
      refuse(value);
  }
  if (value instanceof Error) {
    const result = keep(Object.create((errors[value.name] ?? Error).prototype));
    for (const key of ["message", "stack", "cause"]) {
      if (Object.hasOwn(value, key))
        Object.defineProperty(result, key, { value: copy(value[key], seen), writable: true, configurable: true });
    }
    return result;
  }
  const result = keep(Array.isArray(value) ? new Array(value.length) : {});
  for (const key of Object.keys(value)) {
    // An assignment to __proto__ would change the prototype instead.
    Object.defineProperty(result, key, {
      value: copy(value[key], seen),
      writable: true,
      enumerable: true,
      configurable: true,
    });
  }
  return result;
}
