// TextEncoder, TextDecoder, atob and btoa.
import { decode, encode } from "_windrow";
import { bytesOf, textOf } from "./bytes.js";

export class TextEncoder {
  encoding = "utf-8";
  encode(text = "") {
    return new Uint8Array(encode(String(text).toWellFormed()));
  }
  encodeInto(text, into) {
    let read = 0,
      written = 0;
    for (const character of String(text)) {
      const bytes = this.encode(character);
      if (written + bytes.length > into.length) break;
      into.set(bytes, written);
      written += bytes.length;
      read += character.length;
    }
    return { read, written };
  }
}

const labels = {
  "utf-8": "utf-8",
  utf8: "utf-8",
  "unicode-1-1-utf-8": "utf-8",
  "utf-16le": "utf-16le",
  "utf-16": "utf-16le",
  ucs2: "utf-16le",
  "ucs-2": "utf-16le",
  latin1: "latin1",
  "iso-8859-1": "latin1",
  ascii: "latin1",
  "us-ascii": "latin1",
};

/** Returns the number of bytes at the end that begin a character of UTF-8 without completing it. */
function unfinished(bytes) {
  for (let n = 1; n <= Math.min(3, bytes.length); n++) {
    const byte = bytes[bytes.length - n];
    if (byte < 0x80) return 0;
    if (byte >= 0xc0) return (byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2) > n ? n : 0;
  }
  return 0;
}

export class TextDecoder {
  #kept = new Uint8Array(0);
  #begun = false;
  constructor(label = "utf-8", { fatal = false, ignoreBOM = false } = {}) {
    this.encoding = labels[String(label).trim().toLowerCase()];
    if (!this.encoding) throw new RangeError(`the encoding ${label} is not supported: use utf-8, utf-16le or latin1`);
    this.fatal = Boolean(fatal);
    this.ignoreBOM = Boolean(ignoreBOM);
  }
  decode(source, { stream = false } = {}) {
    let bytes = bytesOf(source);
    if (this.#kept.length) {
      const joined = new Uint8Array(this.#kept.length + bytes.length);
      joined.set(this.#kept);
      joined.set(bytes, this.#kept.length);
      bytes = joined;
    }
    const rest = !stream
      ? 0
      : this.encoding === "utf-8"
        ? unfinished(bytes)
        : this.encoding === "utf-16le"
          ? bytes.length % 2
          : 0;
    this.#kept = bytes.slice(bytes.length - rest);
    const text = this.#text(bytes.subarray(0, bytes.length - rest));
    const mark = !this.#begun && !this.ignoreBOM && text.charCodeAt(0) === 0xfeff;
    this.#begun = stream && (this.#begun || text.length > 0);
    return mark ? text.slice(1) : text;
  }
  #text(bytes) {
    if (this.encoding === "utf-8") return decode(bytes, this.fatal);
    if (this.encoding === "latin1") return textOf(bytes);
    const even = bytes.slice(0, bytes.length & ~1),
      text = textOf(new Uint16Array(even.buffer));
    const whole = text.isWellFormed() && bytes.length % 2 === 0;
    if (this.fatal && !whole) throw new TypeError("the bytes are not valid UTF-16");
    return text.toWellFormed() + (bytes.length % 2 ? "\ufffd" : "");
  }
}

const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
const values = new Int8Array(128).fill(-1);
[...alphabet].forEach((letter, i) => (values[letter.charCodeAt(0)] = i));

export function btoa(text) {
  text = String(text);
  let result = "";
  for (let i = 0; i < text.length; i += 3) {
    const a = text.charCodeAt(i),
      b = text.charCodeAt(i + 1),
      c = text.charCodeAt(i + 2);
    if (a > 255 || b > 255 || c > 255)
      throw new DOMException(
        "btoa accepts only characters up to U+00FF: encode the text first",
        "InvalidCharacterError",
      );
    const n = (a << 16) | (b << 8) | c; // NaN counts as 0
    result += alphabet[n >> 18] + alphabet[(n >> 12) & 63];
    result += i + 1 < text.length ? alphabet[(n >> 6) & 63] : "=";
    result += i + 2 < text.length ? alphabet[n & 63] : "=";
  }
  return result;
}

export function atob(text) {
  text = String(text).replace(/[\t\n\f\r ]/g, "");
  if (text.length % 4 === 0) text = text.replace(/==?$/, "");
  if (text.length % 4 === 1 || /[^A-Za-z0-9+/]/.test(text))
    throw new DOMException("the text is not valid base64", "InvalidCharacterError");
  const codes = [];
  let bits = 0,
    count = 0,
    result = "";
  for (let i = 0; i < text.length; i++) {
    bits = ((bits << 6) | values[text.charCodeAt(i)]) & 0xffffff;
    count += 6;
    if (count >= 8) codes.push((bits >> (count -= 8)) & 255);
    if (codes.length === 8192) result += String.fromCharCode.apply(null, codes.splice(0));
  }
  return result + String.fromCharCode.apply(null, codes);
}
