// Formats and comparisons with random options, which are the same in each run.
import { task } from "windrow";

let seed = 1;
const random = (n) => (seed = (seed * 48271) % 2147483647) % n;
const pick = (...values) => values[random(values.length)];
const maybe = (...values) => pick(undefined, ...values);
const digits = () => pick("numeric", "2-digit");
const letters = "aAbBeEéÉèñnNoöÖøsßzZłlčİiяЯеёαά0019 -_.,'@&+$/(–";
const word = () => Array.from({ length: 1 + random(3) }, () => pick(...letters)).join("");

export default task("run", () => {
  const out = {};
  const note = (value, locale, options) => {
    const name = [+value, locale, ...Object.values(options)].join();
    try {
      out[name] = value.toLocaleString(locale, options);
    } catch (error) {
      out[name] = error.message;
    }
  };
  for (let i = 0; i < 170; i++) {
    const locale = pick("en", "en-GB", "en-CA", "de-DE", "es", "fr-FR", "pt-BR", "sv-SE");
    const moment = new Date(1.6e12 + random(2e8) * 1000);
    const timeZone = pick("UTC", "America/New_York", "Asia/Kolkata", "Europe/London");
    const date = {
      weekday: maybe("short", "long"),
      year: maybe(digits()),
      month: pick(digits(), "short", "long"),
      day: digits(),
    };
    const time = { hour: digits(), minute: digits(), second: maybe(digits()), hour12: maybe(true, false) };
    const styles = { dateStyle: maybe("short", "medium", "long", "full"), timeStyle: maybe("short", "medium") };
    note(moment, locale, { ...pick(date, time, { ...date, ...time }, styles), timeZone });
    if (i < 40)
      note(moment, "en-US", {
        ...pick(date, time, {}),
        timeZone,
        timeZoneName: pick("short", "long", "shortOffset", "longOffset"),
      });
    note((random(2e6) - 5e5) / pick(1, 200, 1e9), locale, {
      style: maybe("percent", "currency"),
      currency: pick("USD", "EUR", "JPY"),
      maximumFractionDigits: maybe(0, 2),
    });
  }
  for (const sensitivity of ["base", "accent", "variant"]) {
    for (const [locale, numeric] of [
      ["en", false],
      ["es", true],
    ]) {
      out[locale + sensitivity] = Array.from({ length: 120 }, word)
        .sort(new Intl.Collator(locale, { sensitivity, numeric }).compare)
        .join("|");
    }
  }
  out.text = String(new Date(0));
  out.parts = new Intl.DateTimeFormat("en", { timeStyle: "short" }).formatToParts(0);
  return out;
});
