// Writes recorded/ from the Node.js that runs it: the exports of its modules, and its formats of dates and numbers.
import { readFileSync, writeFileSync } from "node:fs";
import { builtinModules, createRequire } from "node:module";
import { DATE_OPTIONS, keyOf, LOCALES, TIME_OPTIONS } from "./src/intl/tables.js";

const CURRENCIES =
  "AED ARS AUD BRL CAD CHF CLP CNY CZK DKK EUR GBP HKD HUF IDR ILS INR JPY KRW KWD MXN NGN NOK NZD PHP PLN RON SAR SEK SGD THB TRY TWD UAH USD VND ZAR";
const LAST_YEAR = 2027; // up to which the names of time zones are sampled

const write = (name, value) =>
  writeFileSync(new URL(`recorded/${name}.json`, import.meta.url), JSON.stringify(value) + "\n");
const tableOf = (keys, valueOf) => Object.fromEntries(keys.map((key) => [key, valueOf(key)]));

/** Returns all objects in which each option is missing or has one of its values. */
const combinations = (options) =>
  Object.entries(options).reduce(
    (all, [name, values]) => all.flatMap((one) => [one, ...values.map((value) => ({ ...one, [name]: value }))]),
    [{}],
  );

/** Returns the index of a value in a list, to which it is added if necessary. */
const intern = (list, value) => (list.includes(value) ? list.indexOf(value) : list.push(value) - 1);

// Sample i has hour i, month i % 12 and weekday i % 7. The other fields of the first have one digit.
const samples = Array.from({ length: 24 }, (_, i) => {
  const first = new Date(Date.UTC(2006, i % 12, 1));
  return Date.UTC(2006, i % 12, 1 + ((i + 7 - first.getUTCDay()) % 7), i, 5, 6);
});
const NAMED = { month: 12, weekday: 7, hour: 24, dayPeriod: 24, era: 1 };

function recordDates(locale) {
  const names = [];
  const patterns = [];
  const formatter = (options) => new Intl.DateTimeFormat(locale, { ...options, timeZone: "UTC" });
  const patternOf = (options) => {
    const format = formatter(options);
    const all = samples.map((sample) => format.formatToParts(sample));
    const fields = all[0].map(({ type, value }, i) => {
      if (type === "literal") return value;
      if (!NAMED[type]) return `{${type}:${value.length}}`;
      return `{${type}@${intern(
        names,
        all
          .slice(0, NAMED[type])
          .map((parts) => parts[i].value)
          .join("|"),
      )}}`;
    });
    return intern(patterns, fields.join(""));
  };
  /** Returns the text between a date and a time, or null if it depends on the time. */
  const separatorOf = (date) => {
    const textOf = (options) =>
      formatter(options)
        .formatToParts(samples[1])
        .map((part) => part.value)
        .join("");
    const times = date.dateStyle
      ? [{ timeStyle: "short" }, { timeStyle: "medium" }]
      : [{ hour: "numeric" }, { hour: "numeric", minute: "2-digit" }];
    const [first, second] = times.map((time) => {
      const [whole, before, after] = [{ ...date, ...time }, date, time].map(textOf);
      return whole.startsWith(before) && whole.endsWith(after) ? whole.slice(before.length, -after.length) : null;
    });
    return first === second && Object.keys(date).join() !== "weekday" ? first : null;
  };
  const dates = {};
  for (const date of combinations(DATE_OPTIONS)) {
    const count = Object.keys(date).length;
    const hasGap =
      (date.year && date.day && !date.month) ||
      (date.weekday && count > 1 && !date.day) ||
      (date.era && !(date.year && date.day));
    if (date.dateStyle ? count === 1 : count && !hasGap)
      dates[keyOf(date, DATE_OPTIONS)] = [patternOf(date), separatorOf(date)];
  }
  const times = {};
  for (const time of combinations(TIME_OPTIONS)) {
    const { timeStyle, hour, minute, second, fractionalSecondDigits, timeZoneName } = time;
    const isWhole = timeStyle ? !(hour || minute || second || timeZoneName) : hour && (minute || !second);
    const isRedundant = (time.hourCycle && "hour12" in time) || (fractionalSecondDigits && !second);
    if (isWhole && !isRedundant && (!timeZoneName || locale === "en-US"))
      times[keyOf(time, TIME_OPTIONS)] = patternOf(time);
  }
  return { names, patterns, dates, times };
}

function recordNumbers(locale) {
  const styleOf = (options) => {
    const format = new Intl.NumberFormat(locale, options);
    const whole = new Intl.NumberFormat(locale, { ...options, maximumFractionDigits: 0 });
    const pattern = (n) =>
      whole
        .formatToParts(n)
        .map(({ type, value }) => `${type}:${value}`)
        .join("|");
    const { minimumFractionDigits, maximumFractionDigits } = format.resolvedOptions();
    return [pattern(1), pattern(-1), minimumFractionDigits, maximumFractionDigits];
  };
  const styles = tableOf(["decimal", "percent"], (style) => styleOf({ style }));
  for (const currency of CURRENCIES.split(" ")) {
    for (const currencyDisplay of ["symbol", "narrowSymbol", "code"]) {
      styles[`${currency} ${currencyDisplay}`] = styleOf({ style: "currency", currency, currencyDisplay });
    }
  }
  const symbol = (type, n) => new Intl.NumberFormat(locale).formatToParts(n).find((part) => part.type === type)?.value;
  return {
    styles,
    decimal: symbol("decimal", 0.5),
    group: symbol("group", 1e6),
    groupsFrom: symbol("group", 1000) ? 4 : 5,
  };
}

/** Returns the English names of a zone by offset, each with the first year since which it has not changed. */
function recordZone(timeZone) {
  const formats = ["longOffset", "short", "long"].map(
    (timeZoneName) => new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName }),
  );
  const names = {};
  for (let year = 1970; year <= LAST_YEAR; year++) {
    for (const month of [0, 6]) {
      const [offset, short, long] = formats.map((format) =>
        format.format(Date.UTC(year, month, 15)).replace(/^.*?, /, ""),
      );
      const known = names[offset];
      if (known?.[0] !== short || known[1] !== long) names[offset] = [short, long, known ? year + 1 : 1970];
    }
  }
  return names;
}

const require = createRequire(import.meta.url);
const isPublic = (name) => /^[a-z][\w/]*$/i.test(name) && !["sys", "wasi", "default"].includes(name);
const modules = builtinModules.filter(isPublic);
const exportsOf = (module) => Object.keys(require(module)).filter(isPublic);
write(
  "modules",
  tableOf(modules, (module) => exportsOf(module).join(" ")),
);

/** Reports whether a value consists only of primitives, arrays and plain objects. */
const isData = (value) =>
  value === null ||
  ["string", "number", "boolean"].includes(typeof value) ||
  (typeof value === "object" &&
    [undefined, Object, Array].includes(value.constructor) &&
    Object.values(value).every(isData));

// The data of these describes the process that runs this script.
const OF_PROCESS = ["inspector", "inspector/promises", "module", "process", "repl", "tls"];
const constantsOf = (module) =>
  tableOf(
    exportsOf(module).filter((name) => isData(require(module)[name])),
    (name) => require(module)[name],
  );
write(
  "constants",
  tableOf(
    modules.filter((module) => !OF_PROCESS.includes(module)),
    constantsOf,
  ),
);

for (const locale of LOCALES) write(locale, { ...recordDates(locale), ...recordNumbers(locale) });

const ids = {};
for (const [, timeZone] of readFileSync("/usr/share/zoneinfo/tzdata.zi", "utf8").matchAll(/^(?:Z|L \S+) (\S+)/gm)) {
  if (timeZone !== "Factory")
    ids[timeZone.toLowerCase()] = new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
}
write("zones", { ids, names: tableOf([...new Set(Object.values(ids))], recordZone) });
