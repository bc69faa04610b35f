// Builds JSON Schemas. Each function returns a plain object. The options are the keywords of JSON Schema, such as
// minimum, maxLength, default and description.

const optionals = new WeakSet();

export const string = (options) => ({ type: "string", ...options });
export const number = (options) => ({ type: "number", ...options });
export const integer = (options) => ({ type: "integer", ...options });
export const boolean = (options) => ({ type: "boolean", ...options });
export const any = (options) => ({ ...options });
export const array = (items, options) => ({ type: "array", items, ...options });
export const record = (values, options) => ({ type: "object", additionalProperties: values, ...options });
export const literal = (...values) => ({ enum: values });
export const union = (...schemas) => ({ anyOf: schemas });
export const nullable = (schema) => ({ anyOf: [schema, { type: "null" }] });

/** Marks a property that can be missing. A property with a default is optional too. */
export function optional(schema) {
  const copy = { ...schema };
  optionals.add(copy);
  return copy;
}

/** An object with these properties and no others. */
export function object(properties, options) {
  const required = Object.keys(properties).filter(
    (name) => !optionals.has(properties[name]) && !("default" in properties[name]),
  );
  return {
    type: "object",
    properties,
    ...(required.length && { required }),
    additionalProperties: false,
    ...options,
  };
}
