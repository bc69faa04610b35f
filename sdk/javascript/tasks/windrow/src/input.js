// Converts the arguments of a call to those of a function.
import { InvalidArguments } from "./errors.js";
import { validate } from "./validate.js";

/**
 * Returns the arguments for a task's function. With a schema, the function has one argument, which is checked. Without
 * one, it gets the arguments as the caller wrote them.
 */
export function argumentsOf(call, schema, strict) {
  const { input, args = [], kwargs = {} } = call,
    hasKwargs = Object.keys(kwargs).length > 0;
  if (!schema) return input !== undefined ? [input] : hasKwargs ? [...args, kwargs] : args;
  try {
    return [validate(input !== undefined ? input : combined(args, kwargs, hasKwargs, schema), schema, { strict })];
  } catch (error) {
    throw error instanceof RangeError ? new InvalidArguments(error.message) : error;
  }
}

function combined(args, kwargs, hasKwargs, schema) {
  const names = schema["x-windrow-args"] ?? [];
  if (names.length && args.length) return withNames(args, kwargs, names);
  if (!args.length) return hasKwargs || schema.type === "object" ? kwargs : null;
  if (hasKwargs) throw new InvalidArguments("args and kwargs are both set, but this task accepts only one of them");
  if (args.length > 1)
    throw new InvalidArguments(`there are ${args.length} args, but this task accepts one, or an input`);
  return args[0];
}

function withNames(args, kwargs, names) {
  if (args.length > names.length) {
    throw new InvalidArguments(
      `there are ${args.length} args, but this task accepts at most ${names.length}: ${names.join(", ")}`,
    );
  }
  const input = { ...kwargs };
  args.forEach((value, i) => {
    if (Object.hasOwn(kwargs, names[i]))
      throw new InvalidArguments(`${names[i]} is set twice, as argument ${i} and in kwargs`);
    input[names[i]] = value;
  });
  return input;
}
