import { recorded } from "windrow:sandbox";
import { LOCALES } from "./tables.js";

const tables = { "en-US": recorded("en-US") };

export const unsupported = (what) => new RangeError(`${what} is not supported in Windrow`);

/** Returns the name of the first requested locale, and its tables. It never falls back to another one. */
export function findLocale(locales = []) {
  const [requested = "default"] = [locales].flat();
  const wanted = requested === "default" ? "en-us" : String(requested).toLowerCase();
  const full = LOCALES.find((name) => name.toLowerCase() === wanted || name.slice(0, 2) === wanted);
  if (!full)
    throw new RangeError(`the locale ${requested} is not supported in Windrow: use one of ${LOCALES.join(", ")}`);
  return { locale: full.slice(0, wanted.length), table: (tables[full] ??= recorded(full)) };
}

/** Throws unless each of these options is missing or has the one value that we support. */
export function requireDefaults(options, defaults) {
  for (const [name, value] of Object.entries(defaults)) {
    if (options[name] !== undefined && options[name] !== value)
      throw unsupported(`the option ${name}: ${options[name]}`);
  }
}

/** Adds properties to the result of resolvedOptions that throw when they are read or copied. */
export function withUnknown(resolved, names) {
  for (const name of names) {
    const get = () => {
      throw unsupported(`resolvedOptions().${name}`);
    };
    Object.defineProperty(resolved, name, { get, enumerable: true });
  }
  return resolved;
}

export const joinParts = (parts) => parts.map((part) => part.value).join("");
