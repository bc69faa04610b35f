// Formats values for the log, much like Node.js.

const LINE = 76,
  DEPTH = 3,
  ITEMS = 100;

const quoted = (text) =>
  text.includes("'") && !text.includes('"')
    ? JSON.stringify(text)
    : "'" + JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'") + "'";
const keyOf = (key) =>
  typeof key === "symbol" ? `[${key.toString()}]` : /^[A-Za-z_$][\w$]*$/.test(key) ? key : quoted(key);

/** Returns a readable text of any value. */
export function inspect(value, { depth = DEPTH } = {}) {
  return format(value, depth, []);
}

function format(value, depth, above) {
  if (typeof value === "string") return quoted(value);
  if (typeof value === "bigint") return value + "n";
  if (Object.is(value, -0)) return "-0";
  if (typeof value === "symbol") return value.toString();
  if (value === null || (typeof value !== "object" && typeof value !== "function")) return String(value);
  if (above.includes(value)) return "[Circular]";
  const name =
    Object.getPrototypeOf(value) === null ? "[Object: null prototype]" : (value.constructor?.name ?? "Object");
  const kind = Object.prototype.toString.call(value).slice(8, -1);
  if (value instanceof Error) return traceOf(value);
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? "Invalid Date" : value.toISOString();
  if (value instanceof RegExp) return String(value);
  const keys = Reflect.ownKeys(value).filter((key) => Object.getOwnPropertyDescriptor(value, key)?.enumerable);
  if (typeof value === "function") {
    const label = /^class\b/.test(Function.prototype.toString.call(value)) ? "class" : "Function";
    const text = value.name ? `[${label}${label === "class" ? " " : ": "}${value.name}]` : `[${label} (anonymous)]`;
    if (!keys.length) return text;
  }
  const list = Array.isArray(value) || (ArrayBuffer.isView(value) && !(value instanceof DataView));
  if (depth < 0) return list ? "[Array]" : `[${name}]`;
  const inner = (v) => format(v, depth - 1, [...above, value]);
  const parts = [];
  if (list) {
    for (let i = 0; i < Math.min(value.length, ITEMS); i++) parts.push(i in value ? inner(value[i]) : "<empty>");
    if (value.length > ITEMS) parts.push(`... ${value.length - ITEMS} more items`);
  } else if (kind === "Map") {
    for (const [k, v] of value) parts.push(`${inner(k)} => ${inner(v)}`);
  } else if (kind === "Set") {
    for (const v of value) parts.push(inner(v));
  } else if (value instanceof ArrayBuffer) {
    parts.push("byteLength: " + value.byteLength);
  }
  for (const key of keys) {
    if (list && typeof key === "string" && /^\d+$/.test(key)) continue;
    const { get, set } = Object.getOwnPropertyDescriptor(value, key);
    parts.push(`${keyOf(key)}: ${get ? (set ? "[Getter/Setter]" : "[Getter]") : set ? "[Setter]" : inner(value[key])}`);
  }
  const size = list ? value.length : value.size;
  const label = list
    ? name === "Array"
      ? ""
      : `${name}(${size}) `
    : kind === "Map" || kind === "Set"
      ? `${name}(${size}) `
      : name === "Object"
        ? ""
        : name + " ";
  return label + enclosed(parts, list ? "[]" : "{}");
}

function enclosed(parts, [open, close]) {
  if (!parts.length) return open + close;
  const line = parts.join(", ");
  if (line.length <= LINE && !line.includes("\n")) return open === "[" ? `[ ${line} ]` : `{ ${line} }`;
  return `${open}\n${parts.map((part) => "  " + part.replaceAll("\n", "\n  ")).join(",\n")}\n${close}`;
}

let traceOf = String;

/** Sets the function that formats errors. */
export const formatErrors = (trace) => (traceOf = trace);

/** Formats the arguments of console.log, with %s, %d, %i, %f, %j, %o, %O and %c. */
export function formatLine(args) {
  let rest = args;
  let text = "";
  if (typeof args[0] === "string" && args[0].includes("%") && args.length > 1) {
    rest = args.slice(1);
    text = args[0].replace(/%([sdifjoOc%])/g, (whole, letter) => {
      if (letter === "%") return "%";
      if (!rest.length) return whole;
      const value = rest.shift();
      if (letter === "s") return typeof value === "string" ? value : inspect(value, { depth: 0 });
      if (letter === "d") return typeof value === "bigint" ? value + "n" : String(Number(value));
      if (letter === "i") return String(parseInt(value, 10));
      if (letter === "f") return String(parseFloat(value));
      if (letter === "j") return JSON.stringify(value);
      return letter === "c" ? "" : inspect(value);
    });
    if (rest.length) text += " ";
  }
  return text + rest.map((value) => (typeof value === "string" ? value : inspect(value))).join(" ");
}
