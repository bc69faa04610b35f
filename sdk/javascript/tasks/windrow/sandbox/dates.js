// Parses dates as Node.js does. Beyond the ISO format, each engine guesses in its own way. So a text either has a
// format that we know, or is certain to be invalid in Node.js, or throws. The local time zone is always UTC.

const NativeDate = Date;
const nativeParse = Date.parse;

const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const ZONES = { z: 0, ut: 0, utc: 0, gmt: 0, edt: -4, est: -5, cdt: -5, cst: -6, mdt: -6, mst: -7, pdt: -7, pst: -8 };

/** The most common texts, which the interpreter parses correctly and much faster. */
const USUAL = /^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])(?:T\d\d:\d\d:\d\d(?:\.\d{3})?Z)?$/;

const pattern = (...template) => new RegExp(String.raw(...template));

// These match text in lower case.
const MONTH_NAME = `(?:${MONTHS.join("|")})[a-z]*`;
const ZONE_NAME = Object.keys(ZONES).join("|");
const SECONDS = String.raw`(?::(?<second>\d\d)(?:\.(?<fraction>\d{1,9}|[1-9]\d+))?)?`;
const OFFSET = String.raw`(?<sign>[+-])(?<offsetHours>\d\d?)(?::?(?<offsetMinutes>[0-5]\d))?`;

const ISO_DAY = String.raw`(?<year>\d{4}|[+-]\d{6})(?:-(?<month>0[1-9]|1[0-2])(?:-(?<day>0[1-9]|[12]\d|3[01]))?)?`;
const ISO_OFFSET = String.raw`(?<sign>[+-])(?<offsetHours>[01]\d|2[0-3]):?(?<offsetMinutes>[0-5]\d)`;
const ISO = pattern`^(?!-0{6})${ISO_DAY}(?:t(?<hour>\d\d):(?<minute>\d\d)${SECONDS}(?:z|${ISO_OFFSET})?)?$`;

const LEADING_WORDS = pattern`^(?:(?!${MONTH_NAME})[a-z]+[,.]? )+`; // such as a weekday, which has no effect
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>[0-5]\d)(?!:[6-9])${SECONDS}(?: (?<half>[ap]m))?`;
const ZONE = String.raw`(?<!m)z| (?<zone>${ZONE_NAME})|(?: gmt| utc| )?${OFFSET}`;
const TIME = pattern`,? ${CLOCK}(?:${ZONE})?(?=(?: [1-9]\d{3})?$)|(?<=\d)(?:z| utc| gmt)$`;
const DAYS = [
  pattern`^(?<year>[1-9]\d{3,8})(?:[-/. ](?<month>\d\d?|${MONTH_NAME})(?:[-/. ](?<day>\d\d?))?)?$`, // 2026/3/8
  pattern`^(?<month>\d\d?)[-/.](?<day>\d\d?)[-/.](?<year>\d{1,4})$`, // 3/8/26
  pattern`^(?<month>${MONTH_NAME})\.?[-/ ](?<day>0?[1-9]|[12]\d|3[01]),?[-/ ](?<year>\d{1,4})$`, // March 8, 2026
  pattern`^(?<day>0?[1-9]|[12]\d|3[01])\.?[-/ ](?<month>${MONTH_NAME})[.,]?[-/ ](?<year>\d{1,4})$`, // 08-Mar-26
  pattern`^(?<month>${MONTH_NAME}),? (?<year>[1-9]\d{3})$`, // March 2026
];
const KNOWN_WORD = pattern`^(?:${MONTH_NAME}.*|${ZONE_NAME}|[ap]m)$`;

/** Returns the milliseconds since 1970 for the groups of the patterns, or NaN if one is out of range. */
function timeOf({ year, month = 1, day = 1, hour = 0, minute = 0, second = 0, fraction = "", half, ...offset }) {
  const milliseconds = Number(fraction.padEnd(3, "0").slice(0, 3));
  if (month < 1 || month > 12 || day < 1 || day > 31 || minute > 59 || second > 59 || (half && hour > 12)) return NaN;
  const hours = half ? (hour % 12) + (half === "pm" ? 12 : 0) : hour;
  const sinceMidnight = NativeDate.UTC(1970, 0, 1, hours, minute, second, milliseconds);
  if (sinceMidnight > 86_400_000) return NaN;
  const { zone = "utc", sign, offsetHours = ZONES[zone], offsetMinutes = 0 } = offset;
  const ahead = (sign === "-" ? -1 : 1) * (offsetHours * 3_600_000 + offsetMinutes * 60_000);
  return new NativeDate(new NativeDate(0).setUTCFullYear(year, month - 1, day) + sinceMidnight - ahead).getTime();
}

/** Returns the fields of a text such as "sun, 8 mar 2026 10:00 pm est", or undefined. */
function informalFields(text) {
  const rest = text.replace(LEADING_WORDS, "").replace(TIME, "");
  const fields = DAYS.find((format) => format.test(rest))?.exec(rest).groups;
  if (!fields || /^(0+|3[2-9]|[4-9]\d)\b/.test(rest)) return undefined; // Node.js takes that number for the year
  const year = Number(fields.year);
  const century = year < 50 ? 2000 : 1900;
  return {
    ...TIME.exec(text)?.groups,
    year: year < 100 ? century + year : year,
    month: MONTHS.indexOf(fields.month?.slice(0, 3)) + 1 || fields.month,
    day: fields.day,
  };
}

const ONLY_A_DAY = pattern`^(?:\d+|${MONTH_NAME})(?:,?[-/. ](?:\d+|${MONTH_NAME})){1,2}$`;
const IMPOSSIBLE = [
  /^\D*$/,
  /^[1-9]\d{6,}$/, // a timestamp
  /^\d\d?(:[0-5]\d){1,2}( ?[ap]m)?$/, // only a time
  /^0000-00-00/,
];

/** Reports whether Node.js is certain to reject a text that has none of our formats. */
function isInvalid(text) {
  if (IMPOSSIBLE.some((format) => format.test(text))) return true;
  const numbers = ONLY_A_DAY.test(text) ? text.match(/\d+/g) : [];
  if (numbers?.filter((n) => n > 31).length > 1) return true; // only one can be the year
  if (/\(|\0|\.0\d{9}|^-0{6}/.test(text)) return false; // it skips comments, and misreads such numbers
  // It ignores an unknown word only before the first number, and apart from it. All characters from A on count as letters.
  const start = text.search(/\d/);
  return [...text.matchAll(/[A-\uffff]+/g)].some(
    ({ 0: word, index }) => index + word.length >= start && !KNOWN_WORD.test(word),
  );
}

function parse(value) {
  const text = `${value}`;
  if (USUAL.test(text)) return nativeParse(text);
  const lower = text.toLowerCase();
  const iso = ISO.exec(lower)?.groups;
  if (iso) return iso.hour === "24" && iso.fraction > 0 ? NaN : timeOf(iso);
  const plain = lower
    .replace(/\s+/g, " ")
    .replace(/ \([^()]*\)$/, "")
    .trim();
  const fields = informalFields(plain);
  if (fields) return timeOf(fields);
  if (isInvalid(plain)) return NaN;
  throw new RangeError(
    `the format of the date "${text.slice(0, 80)}" is not supported in Windrow: use one like 2026-03-08T10:00:00Z`,
  );
}

/** Converts the only argument of the constructor as the standard says, and parses it if it is a string. */
function timeValue(value) {
  if (typeof value === "string") return parse(value);
  if (Object(value) !== value || value instanceof NativeDate) return value;
  const primitive = value[Symbol.toPrimitive]
    ? value[Symbol.toPrimitive]("default")
    : NativeDate.prototype[Symbol.toPrimitive].call(value, "number"); // tries valueOf and toString of any object
  return typeof primitive === "string" ? parse(primitive) : primitive;
}

// The interpreter's constructor does not look up Date.parse.
globalThis.Date = function Date(...args) {
  if (!new.target) return new NativeDate().toString();
  if (args.length === 1) args[0] = timeValue(args[0]);
  return Reflect.construct(NativeDate, args, new.target);
};
Object.defineProperties(Date, Object.getOwnPropertyDescriptors(NativeDate));
Date.prototype.constructor = Date;
Date.parse = parse;
