// Intl.Collator compares the sort keys of golang.org/x/text/collate.
import { compute, decode } from "windrow:sandbox";
import { findLocale, requireDefaults, unsupported } from "./locale.js";

// Its tables are older than those of Node.js. They agree on ASCII, and on the common Latin, Greek and Cyrillic letters.
const UNCHECKED = /[^\t\n\r -~À-ÅÇ-ÏÑ-ÖØ-Ýß-åç-ïñ-öø-ýÿ-ďĒ-ĥĨ-İĹ-ľŁ-ňŌ-őŔ-ťŨ-žΑ-ΡΣ-Ωά-ώЁА-яё–—]/u;
const LEVELS = { base: 1, accent: 2, variant: 3 };
const MAX_KEYS = 50_000;

/** Lets numbers sort by value, by putting their length first: "v9" becomes "v0019". */
const withLengths = (text) => text.replace(/0*(\d+)/g, (_, digits) => String(digits.length).padStart(3, "0") + digits);

export class Collator {
  #locale;
  #numeric;
  #keys = new Map();

  constructor(locales, options = {}) {
    requireDefaults(options, { usage: "sort", collation: "default", caseFirst: "false", ignorePunctuation: false });
    const language = findLocale(locales).locale.slice(0, 2);
    const level = LEVELS[options.sensitivity ?? "variant"];
    if (!level) throw unsupported(`the sensitivity ${options.sensitivity}`);
    if (language === "sv") throw unsupported("sorting in Swedish"); // its rules have changed since
    this.#locale = `${language}-u-ks-level${level}`;
    this.#numeric = Boolean(options.numeric);
  }

  get compare() {
    return (a, b) => {
      const first = this.#key(String(a));
      const second = this.#key(String(b));
      return Number(first > second) - Number(first < second);
    };
  }

  #key(text) {
    if (this.#keys.has(text)) return this.#keys.get(text);
    const normal = text.normalize();
    if (UNCHECKED.test(normal)) throw unsupported(`comparing "${normal.match(UNCHECKED)}" by locale`);
    const bytes = new TextEncoder().encode(this.#numeric ? withLengths(normal) : normal);
    const key = decode(compute("collationKey", { locale: this.#locale }, bytes));
    if (this.#keys.size === MAX_KEYS) this.#keys.clear();
    this.#keys.set(text, key);
    return key;
  }
}
