// Intl.DateTimeFormat fills in the patterns that were recorded from Node.js, such as "{month@3} {day:1}, {year:4}".
// A field with @ takes its text from that list of names. One with a colon is a number of that width.
import { compute, decode, recorded } from "windrow:sandbox";
import { findLocale, joinParts, requireDefaults, unsupported, withUnknown } from "./locale.js";
import { DATE_OPTIONS, keyOf, TIME_OPTIONS } from "./tables.js";

const zones = recorded("zones");

// Builds of the time zone database differ before 1970. Libraries look up to a day back to find the offset at its start.
const ZONES_AGREE_FROM = Date.UTC(1969, 11, 31);

export const NUMERIC_DATE = { year: "numeric", month: "numeric", day: "numeric" };
export const NUMERIC_TIME = { hour: "numeric", minute: "numeric", second: "numeric" };

const hasAny = (options, names) => names.some((name) => options[name] !== undefined);
export const hasDate = (options) => hasAny(options, ["dateStyle", "weekday", "year", "month", "day"]);
export const hasTime = (options) =>
  hasAny(options, ["timeStyle", "hour", "minute", "second", "fractionalSecondDigits"]);

/** Returns undefined if the combination of options was not recorded. */
function findPattern({ patterns, dates, times }, options) {
  const time = patterns[times[keyOf(options, TIME_OPTIONS)]];
  if (!hasDate(options)) return options.era ? undefined : time;
  const [index, separator] = dates[keyOf(options, DATE_OPTIONS)] ?? [];
  if (!hasTime(options) && !options.timeZoneName) return patterns[index];
  const rest = hasTime(options) ? time : "{timeZoneName:0}";
  const mixesStyles = Boolean(options.dateStyle) !== Boolean(options.timeStyle);
  return separator && rest && !mixesStyles ? patterns[index] + separator + rest : undefined;
}

const pad = (number, width) => String(number).padStart(width, "0");

function zoneName(zone, style, offset, year) {
  const minutes = Math.abs(offset) / 60;
  const longOffset = `GMT${offset < 0 ? "-" : "+"}${pad(Math.floor(minutes / 60), 2)}:${pad(minutes % 60, 2)}`;
  const shortOffset = longOffset.replace(/([+-])0/, "$1").replace(":00", "");
  const [short, long, since] = zones.names[zone][longOffset] ?? [];
  const name = { longOffset, shortOffset, ...(year >= since && { short, long }) }[style];
  if (!name || offset % 60) throw unsupported(`the ${style} name of ${zone} in ${year}`);
  return name;
}

export class DateTimeFormat {
  #locale;
  #zone;
  #zoneStyle;
  #fields;

  constructor(locales, options = {}) {
    const { locale, table } = findLocale(locales);
    requireDefaults(options, { calendar: "gregory", numberingSystem: "latn", dayPeriod: undefined });
    this.#locale = locale;
    this.#zone = zones.ids[String(options.timeZone === undefined ? "UTC" : options.timeZone).toLowerCase()];
    this.#zoneStyle = options.timeZoneName;
    if (typeof this.#zone !== "string") throw new RangeError(`Invalid time zone specified: ${options.timeZone}`);
    if (this.#zoneStyle && table !== findLocale().table) throw unsupported(`timeZoneName in ${locale}`);
    const pattern = findPattern(
      table,
      hasDate(options) || hasTime(options) ? options : { ...options, ...NUMERIC_DATE },
    );
    if (!pattern) throw unsupported(`the date format ${JSON.stringify(options)} in ${locale}`);
    this.#fields = [...pattern.matchAll(/\{(\w+)([@:])(\d+)\}|[^{]+/g)].map(([text, type, kind, number]) => {
      if (!type) return { type: "literal", text };
      return kind === "@" ? { type, names: table.names[number].split("|") } : { type, width: Number(number) };
    });
  }

  // As in V8, only formatToParts has narrow spaces.
  get format() {
    return (date) => joinParts(this.formatToParts(date)).replaceAll("\u202f", " ");
  }

  formatToParts(date = Date.now()) {
    const time = new Date(Number(date)).getTime();
    if (Number.isNaN(time)) throw new RangeError("Invalid time value");
    const zone = this.#zone;
    if (time < ZONES_AGREE_FROM && zone !== "UTC") throw unsupported(`the time zone ${zone} before 1970`);
    const offset = zone === "UTC" ? 0 : Number(decode(compute("zoneOffset", { zone, time: Math.floor(time / 1000) })));
    const local = new Date(time + offset * 1000);
    const year = local.getUTCFullYear();
    if (!(year >= 1)) throw unsupported(`formatting the year ${year}`);
    const values = {
      era: 0,
      month: local.getUTCMonth(),
      day: local.getUTCDate(),
      weekday: local.getUTCDay(),
      hour: local.getUTCHours(),
      dayPeriod: local.getUTCHours(),
      minute: local.getUTCMinutes(),
      second: local.getUTCSeconds(),
      fractionalSecond: local.getUTCMilliseconds(),
    };
    const textOf = ({ type, text, names, width }) => {
      if (type === "literal") return text;
      if (type === "timeZoneName") return zoneName(zone, this.#zoneStyle, offset, year);
      if (type === "year") return width === 2 ? pad(year % 100, 2) : String(year);
      return names ? names[values[type]] : pad(values[type], width);
    };
    return this.#fields.map((field) => ({ type: field.type, value: textOf(field) }));
  }

  resolvedOptions() {
    const resolved = { locale: this.#locale, calendar: "gregory", numberingSystem: "latn", timeZone: this.#zone };
    return withUnknown(resolved, Object.keys({ ...DATE_OPTIONS, ...TIME_OPTIONS }));
  }
}
