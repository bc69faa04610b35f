// TextEncoder, TextDecoder, atob and btoa.
import { decode, encode, fromBase64, toBase64 } from "_windrow";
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
  latin1: "windows-1252",
  "iso-8859-1": "windows-1252",
  ascii: "windows-1252",
  "us-ascii": "windows-1252",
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

/** Does the same for UTF-16, where they can also be the first half of a surrogate pair. */
function unfinishedUTF16(bytes) {
  const odd = bytes.length % 2;
  return (bytes.at(-1 - odd) & 0xfc) === 0xd8 ? odd + 2 : odd;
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
          ? unfinishedUTF16(bytes)
          : 0;
    this.#kept = bytes.slice(bytes.length - rest);
    const text = this.#text(bytes.subarray(0, bytes.length - rest));
    const mark = !this.#begun && !this.ignoreBOM && text.charCodeAt(0) === 0xfeff;
    this.#begun = stream && (this.#begun || text.length > 0);
    return mark ? text.slice(1) : text;
  }
  #text(bytes) {
    if (this.encoding === "utf-8") return decode(bytes, this.fatal);
    if (this.encoding === "windows-1252") return textOf(bytes);
    const even = bytes.slice(0, bytes.length & ~1),
      text = textOf(new Uint16Array(even.buffer));
    const whole = text.isWellFormed() && bytes.length % 2 === 0;
    if (this.fatal && !whole) throw new TypeError("the bytes are not valid UTF-16");
    return text.toWellFormed() + (bytes.length % 2 ? "\ufffd" : "");
  }
}

export function btoa(text) {
  text = String(text);
  if (/[^\0-\xff]/.test(text))
    throw new DOMException("btoa accepts only characters up to U+00FF: encode the text first", "InvalidCharacterError");
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return toBase64(bytes);
}

export function atob(text) {
  text = String(text).replace(/[\t\n\f\r ]/g, "");
  if (text.length % 4 === 0) text = text.replace(/==?$/, "");
  if (text.length % 4 === 1 || /[^A-Za-z0-9+/]/.test(text))
    throw new DOMException("the text is not valid base64", "InvalidCharacterError");
  return textOf(new Uint8Array(fromBase64(text)));
}
