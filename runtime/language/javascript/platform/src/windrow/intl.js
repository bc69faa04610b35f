// Intl, and the methods of the built-in types that depend on a locale.
import { addPlaceholders } from "windrow:sandbox";
import { callable } from "../callable.js";
import { Collator } from "../intl/collator.js";
import { DateTimeFormat, hasDate, hasTime, NUMERIC_DATE, NUMERIC_TIME } from "../intl/dates.js";
import { findLocale, unsupported } from "../intl/locale.js";
import { NumberFormat } from "../intl/numbers.js";

const Intl = {
  Collator: callable(Collator),
  DateTimeFormat: callable(DateTimeFormat),
  NumberFormat: callable(NumberFormat),
};

for (const [name, type] of Object.entries(Intl)) {
  addPlaceholders(type, `Intl.${name}`, ["supportedLocalesOf"]);
  addPlaceholders(type.prototype, `Intl.${name}`, ["formatRange", "formatRangeToParts", "resolvedOptions"]);
}

// If these were undefined, libraries would fall back to English without saying so.
for (const name of [
  "DisplayNames",
  "ListFormat",
  "Locale",
  "PluralRules",
  "RelativeTimeFormat",
  "Segmenter",
  "getCanonicalLocales",
  "supportedValuesOf",
]) {
  Intl[name] = function () {
    throw unsupported(`Intl.${name}`);
  };
}

const dateMethod =
  (isComplete, defaults, invalidOption) =>
  (date, locales, options = {}) => {
    if (Number.isNaN(date.getTime())) return "Invalid Date";
    if (invalidOption && options[invalidOption]) throw new TypeError(`Invalid option : ${invalidOption}`);
    return new DateTimeFormat(locales, isComplete(options) ? options : { ...options, ...defaults }).format(date);
  };

const formatNumber = (number, locales, options) => new NumberFormat(locales, options).format(number);

let last = {}; // a sort compares each string many times, and a collator keeps its keys

function localeCompare(a, b, ...settings) {
  const id = JSON.stringify(settings);
  if (id !== last.id) last = { id, compare: new Collator(...settings).compare };
  return last.compare(a, b);
}

const caseMethod = (name) => (text, locales) => {
  findLocale(locales); // none of ours has special rules
  return String(text)[name]();
};

const methods = {
  Date: {
    toLocaleString: dateMethod((options) => hasDate(options) || hasTime(options), { ...NUMERIC_DATE, ...NUMERIC_TIME }),
    toLocaleDateString: dateMethod(hasDate, NUMERIC_DATE, "timeStyle"),
    toLocaleTimeString: dateMethod(hasTime, NUMERIC_TIME, "dateStyle"),
  },
  Number: { toLocaleString: formatNumber },
  BigInt: { toLocaleString: formatNumber },
  Array: {
    toLocaleString: (list, ...settings) => Array.from(list, (item) => item?.toLocaleString(...settings)).join(),
  },
  String: { localeCompare, toLocaleLowerCase: caseMethod("toLowerCase"), toLocaleUpperCase: caseMethod("toUpperCase") },
};

export default { Intl, methods };
