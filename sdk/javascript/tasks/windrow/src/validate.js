// Checks a value against a JSON Schema and fills in its defaults. The node checks each call with a complete
// implementation; this one knows the keywords that windrow's schemas have, and ignores all others.

const kinds = {
  null: (v) => v === null,
  boolean: (v) => typeof v === "boolean",
  string: (v) => typeof v === "string",
  number: (v) => typeof v === "number",
  integer: (v) => Number.isInteger(v),
  array: Array.isArray,
  object: (v) => v !== null && typeof v === "object" && !Array.isArray(v),
};

const length = (text) => [...text].length;
const equal = (a, b) => JSON.stringify(a) === JSON.stringify(b);

// Each rule returns what is wrong with a value, or a false value.
const rules = {
  enum: (v, list) =>
    !list.some((e) => equal(e, v)) && `must be one of ${list.map((e) => JSON.stringify(e)).join(", ")}`,
  const: (v, value) => !equal(v, value) && `must be ${JSON.stringify(value)}`,
  minimum: (v, n) => typeof v === "number" && v < n && `is ${v}; the minimum is ${n}`,
  maximum: (v, n) => typeof v === "number" && v > n && `is ${v}; the maximum is ${n}`,
  exclusiveMinimum: (v, n) => typeof v === "number" && v <= n && `is ${v}; it must be more than ${n}`,
  exclusiveMaximum: (v, n) => typeof v === "number" && v >= n && `is ${v}; it must be less than ${n}`,
  multipleOf: (v, n) => typeof v === "number" && !Number.isInteger(v / n) && `must be a multiple of ${n}`,
  minLength: (v, n) => typeof v === "string" && length(v) < n && `has ${length(v)} characters; the minimum is ${n}`,
  maxLength: (v, n) => typeof v === "string" && length(v) > n && `has ${length(v)} characters; the maximum is ${n}`,
  pattern: (v, p) => typeof v === "string" && !new RegExp(p, "u").test(v) && `must match ${p}`,
  minItems: (v, n) => Array.isArray(v) && v.length < n && `has ${v.length} items; the minimum is ${n}`,
  maxItems: (v, n) => Array.isArray(v) && v.length > n && `has ${v.length} items; the maximum is ${n}`,
  uniqueItems: (v, on) =>
    on && Array.isArray(v) && new Set(v.map((e) => JSON.stringify(e))).size < v.length && "has equal items",
};

/** Returns the schema that $ref refers to within the document root. */
function follow(root, schema) {
  for (let n = 0; schema?.$ref && n < 100; n++) {
    schema = schema.$ref
      .split("/")
      .slice(1)
      .reduce((at, key) => at?.[decodeURIComponent(key).replace(/~1/g, "/").replace(/~0/g, "~")], root);
  }
  return schema ?? {};
}

/**
 * Returns the value with defaults, or throws a RangeError whose message begins with the path. Unless strict, it
 * keeps properties that the schema does not allow, because results of other tasks can have them.
 */
export function validate(value, schema, { strict = false, root = schema, path = "" } = {}) {
  const wrong = (reason, at = path) => new RangeError(at ? `${at}: ${reason}` : reason);
  if (schema === true) return value;
  if (schema === false) throw wrong("is not allowed");
  schema = follow(root, schema);
  const types = [schema.type ?? []].flat();
  if (types.length && !types.some((type) => kinds[type]?.(value))) throw wrong(`must be of type ${types.join(" or ")}`);
  for (const key in rules) {
    const reason = key in schema && rules[key](value, schema[key]);
    if (reason) throw wrong(reason);
  }
  const choices = schema.anyOf ?? schema.oneOf;
  if (choices) value = firstOf(value, choices, { strict, root, path });
  const inside = (v, s, key) => validate(v, s, { strict, root, path: path + key });
  if (Array.isArray(value) && schema.items) return value.map((v, i) => inside(v, schema.items, `[${i}]`));
  if (!kinds.object(value) || !(schema.properties || schema.additionalProperties)) return value;
  const dotted = (name) => (path ? "." : "") + name;
  for (const name of schema.required ?? [])
    if (!Object.hasOwn(value, name)) throw wrong("is required", path + dotted(name));
  const result = { ...value };
  for (const [name, of] of Object.entries(schema.properties ?? {})) {
    if (Object.hasOwn(value, name)) result[name] = inside(value[name], of, dotted(name));
    else if (of?.default !== undefined) result[name] = structuredClone(of.default);
  }
  for (const name of Object.keys(value)) {
    if (Object.hasOwn(schema.properties ?? {}, name)) continue;
    if (schema.additionalProperties === false && strict) throw wrong("is not a known property", path + dotted(name));
    if (schema.additionalProperties) result[name] = inside(value[name], schema.additionalProperties, dotted(name));
  }
  return result;
}

function firstOf(value, choices, options) {
  let first;
  for (const schema of choices) {
    try {
      return validate(value, schema, options);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      first ??= error;
    }
  }
  throw first;
}
