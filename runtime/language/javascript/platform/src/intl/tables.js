// The locales and options whose formats record.js writes down.

/** The first locale of a language also serves the language alone, such as "de". */
export const LOCALES = ["en-US", "en-GB", "en-CA", "de-DE", "es-ES", "fr-FR", "pt-BR", "sv-SE"];

const DIGITS = ["numeric", "2-digit"];

export const DATE_OPTIONS = {
  dateStyle: ["short", "medium", "long", "full"],
  weekday: ["short", "long"],
  era: ["short"],
  year: DIGITS,
  month: [...DIGITS, "short", "long"],
  day: DIGITS,
};

export const TIME_OPTIONS = {
  timeStyle: ["short", "medium"],
  hour: DIGITS,
  minute: DIGITS,
  second: DIGITS,
  fractionalSecondDigits: [3],
  hour12: [true, false],
  hourCycle: ["h12", "h23"],
  timeZoneName: ["short", "long", "shortOffset", "longOffset"],
};

/** Returns a character for each known option: the index of its value, "-" if it is missing, or "?" for another value. */
export const keyOf = (options, known) =>
  Object.entries(known)
    .map(([name, values]) => {
      if (options[name] === undefined) return "-";
      return values.includes(options[name]) ? values.indexOf(options[name]) : "?";
    })
    .join("");
