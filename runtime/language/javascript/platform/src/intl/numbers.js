// Intl.NumberFormat fills in the patterns that were recorded from Node.js, such as "minusSign:-|currency:$|integer:1".
import { findLocale, joinParts, requireDefaults, unsupported } from "./locale.js";

const DEFAULTS = {
  numberingSystem: "latn",
  notation: "standard",
  signDisplay: "auto",
  currencySign: "standard",
  roundingMode: "halfExpand",
  roundingPriority: "auto",
  roundingIncrement: 1,
  trailingZeroDisplay: "auto",
  minimumSignificantDigits: undefined,
  maximumSignificantDigits: undefined,
};

function inRange(name, value, low, high) {
  if (!(value >= low && value <= high)) throw new RangeError(`${name} value is out of range.`);
  return Math.floor(value);
}

/** Returns the digits of |decimal| × 10^places. Like ICU, and unlike toFixed, it rounds the decimal text: 1.005 goes up. */
function scaled(decimal, places) {
  const [, whole, fraction = "", exponent = 0] = decimal.match(/(\d+)(?:\.(\d+))?(?:e(.+))?/);
  const shift = places + Number(exponent) - fraction.length;
  const digits = BigInt(whole + fraction);
  const unit = 10n ** BigInt(Math.abs(shift));
  return String(shift >= 0 ? digits * unit : (digits + unit / 2n) / unit);
}

export class NumberFormat {
  #table;
  #patterns;
  #options;

  constructor(locales, options = {}) {
    const { locale, table } = findLocale(locales);
    requireDefaults(options, DEFAULTS);
    const { style = "decimal", currencyDisplay = "symbol", useGrouping = "auto" } = options;
    const currency = options.currency?.toUpperCase();
    if (style === "currency" && !currency) throw new TypeError("Currency code is required with currency style.");
    const key = style === "currency" ? `${currency} ${currencyDisplay}` : style;
    if (!table.styles[key]) throw unsupported(`the number format "${key}"`);
    if (![true, false, "auto", "always", "min2"].includes(useGrouping))
      throw unsupported(`useGrouping: ${useGrouping}`);
    const [positive, negative, usualLeast, usualMost] = table.styles[key];
    const least = options.minimumFractionDigits ?? Math.min(usualLeast, options.maximumFractionDigits ?? Infinity);
    const most = options.maximumFractionDigits ?? Math.max(usualMost, least);
    this.#table = table;
    this.#patterns = { positive, negative };
    this.#options = {
      locale,
      style,
      ...(style === "currency" && { currency, currencyDisplay, currencySign: DEFAULTS.currencySign }),
      minimumIntegerDigits: inRange("minimumIntegerDigits", options.minimumIntegerDigits ?? 1, 1, 21),
      minimumFractionDigits: inRange("minimumFractionDigits", least, 0, 20),
      maximumFractionDigits: inRange("maximumFractionDigits", most, least, 20),
      useGrouping: useGrouping === true ? "always" : useGrouping,
    };
  }

  get format() {
    return (value) => joinParts(this.formatToParts(value));
  }

  formatToParts(value) {
    const number = Number(value);
    if (!Number.isFinite(number)) throw unsupported(`formatting ${number}`);
    const isDecimal = /^\s*[+-]?\d+(\.\d+)?\s*$/.test(value); // strings and BigInts keep all digits
    const decimal = String(isDecimal ? value : number);
    const pattern = number < 0 || Object.is(number, -0) ? this.#patterns.negative : this.#patterns.positive;
    return pattern.split("|").flatMap((part) => {
      const [type, text] = part.split(":");
      return type === "integer" ? this.#digits(decimal) : { type, value: text };
    });
  }

  #digits(decimal) {
    const {
      style,
      useGrouping,
      minimumIntegerDigits,
      minimumFractionDigits,
      maximumFractionDigits: places,
    } = this.#options;
    const digits = scaled(decimal, style === "percent" ? places + 2 : places).padStart(
      places + minimumIntegerDigits,
      "0",
    );
    const whole = digits.slice(0, digits.length - places);
    const fraction = digits.slice(whole.length).replace(/0+$/, "").padEnd(minimumFractionDigits, "0");
    const groupsFrom = { always: 4, min2: 5, auto: this.#table.groupsFrom }[useGrouping] ?? Infinity;
    const parts = [];
    for (const value of whole.length >= groupsFrom ? whole.split(/(?=(?:\d{3})+$)/) : [whole]) {
      if (parts.length) parts.push({ type: "group", value: this.#table.group });
      parts.push({ type: "integer", value });
    }
    if (fraction) parts.push({ type: "decimal", value: this.#table.decimal }, { type: "fraction", value: fraction });
    return parts;
  }

  resolvedOptions() {
    const { locale, ...options } = this.#options;
    const {
      numberingSystem,
      notation,
      signDisplay,
      roundingMode,
      roundingIncrement,
      trailingZeroDisplay,
      roundingPriority,
    } = DEFAULTS;
    return {
      locale,
      numberingSystem,
      ...options,
      notation,
      signDisplay,
      roundingMode,
      roundingIncrement,
      trailingZeroDisplay,
      roundingPriority,
    };
  }
}
