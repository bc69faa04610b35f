// Durations are texts such as "1h30m".

const part = /(\d+(?:\.\d+)?)(ns|us|µs|ms|s|m|h|d)/g;
const units = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5 };

/** Returns a duration unchanged, or throws an error that says how to write it. */
export function duration(value, name) {
  if (typeof value === "string" && value && !value.replace(part, "")) return value;
  throw new TypeError(`${name}: ${JSON.stringify(value)} is not a duration: use a text such as "90s" or "1h30m"`);
}

/** Returns the milliseconds of a duration. */
export const milliseconds = (text) =>
  [...text.matchAll(part)].reduce((sum, [, number, unit]) => sum + number * units[unit], 0);
