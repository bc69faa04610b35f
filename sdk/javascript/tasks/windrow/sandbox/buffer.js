// Buffer, which many packages for Node.js need. It has the methods for text, comparing, copying and numbers.
import { bytesOf, textOf } from "./bytes.js";

const utf8 = new TextEncoder();
const normal = (encoding = "utf8") => String(encoding).toLowerCase().replace(/^utf-8$/, "utf8").replace(/^(binary|ascii)$/, "latin1").replace(/^(ucs2|ucs-2|utf-16le)$/, "utf16le");
const codes = (text) => Uint8Array.from(text, (character) => character.charCodeAt(0));

const encoders = {
  utf8: (text) => utf8.encode(text),
  hex: (text) => Uint8Array.from(/^(?:[0-9a-f]{2})*/i.exec(text)[0].match(/../g) ?? [], (pair) => parseInt(pair, 16)),
  base64: (text) => codes(atob(text.replace(/[^A-Za-z0-9+/\-_]/g, "").replaceAll("-", "+").replaceAll("_", "/").replace(/^((?:.{4})*).$/, "$1"))),
  latin1: (text) => Uint8Array.from({ length: text.length }, (_, i) => text.charCodeAt(i)),
  utf16le: (text) => new Uint8Array(Uint16Array.from({ length: text.length }, (_, i) => text.charCodeAt(i)).buffer),
};
encoders.base64url = encoders.base64;

const decoders = {
  utf8: (bytes) => new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes),
  hex: (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(""),
  base64: (bytes) => btoa(textOf(bytes)),
  base64url: (bytes) => btoa(textOf(bytes)).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, ""),
  latin1: textOf,
  utf16le: (bytes) => textOf(new Uint16Array(bytes.slice(0, bytes.length & ~1).buffer)),
};

function chosen(from, encoding) {
  const found = from[normal(encoding)];
  if (found) return found;
  throw Object.assign(new TypeError(`Unknown encoding: ${encoding}`), { code: "ERR_UNKNOWN_ENCODING" });
}

/** Returns the same bytes as a Buffer, without copying. */
const view = (bytes) => new Buffer(bytes.buffer, bytes.byteOffset, bytes.byteLength);
const bytes = (value, encoding) => (typeof value === "string" ? chosen(encoders, encoding)(value) : typeof value === "number" ? new Uint8Array([value]) : value);

export class Buffer extends Uint8Array {
  static from(value, encoding, length) {
    if (typeof value === "string") return view(chosen(encoders, encoding)(value));
    if (value instanceof ArrayBuffer) return new Buffer(value, encoding, length);
    if (value?.type === "Buffer" && Array.isArray(value.data)) value = value.data;
    return view(Uint8Array.from(value));
  }
  static alloc(size, fill, encoding) {
    const made = new Buffer(size);
    return fill === undefined ? made : made.fill(fill, encoding);
  }
  static allocUnsafe = (size) => new Buffer(size);
  static allocUnsafeSlow = Buffer.allocUnsafe;
  static isBuffer = (value) => value instanceof Buffer;
  static isEncoding = (encoding) => typeof encoding === "string" && Object.hasOwn(encoders, normal(encoding));
  static byteLength = (value, encoding) => (typeof value === "string" ? chosen(encoders, encoding)(value).length : value.byteLength);
  static compare = (a, b) => view(a).compare(b);
  static concat(list, length = list.reduce((sum, part) => sum + part.length, 0)) {
    const made = new Buffer(length);
    let at = 0;
    for (const part of list) {
      if (at < length) made.set(part.length > length - at ? part.subarray(0, length - at) : part, at);
      at += part.length;
    }
    return made;
  }
  toString(encoding, start = 0, end = this.length) {
    return chosen(decoders, encoding)(bytesOf(this).subarray(Math.max(0, start), Math.max(0, end)));
  }
  toJSON() {
    return { type: "Buffer", data: Array.from(this) };
  }
  write(text, offset = 0, length = this.length - offset, encoding = "utf8") {
    if (typeof offset === "string") [offset, length, encoding] = [0, this.length, offset];
    else if (typeof length === "string") [length, encoding] = [this.length - offset, length];
    let from = chosen(encoders, encoding)(text).subarray(0, Math.min(length, this.length - offset));
    if (normal(encoding) === "utf8") from = utf8.encode(new TextDecoder().decode(from, { stream: true })); // no half characters
    this.set(from, offset);
    return from.length;
  }
  equals(other) {
    return this.compare(other) === 0;
  }
  compare(other) {
    const length = Math.min(this.length, other.length);
    for (let i = 0; i < length; i++) if (this[i] !== other[i]) return this[i] < other[i] ? -1 : 1;
    return Math.sign(this.length - other.length);
  }
  copy(target, at = 0, start = 0, end = this.length) {
    const part = bytesOf(this).subarray(start, Math.min(end, start + target.length - at));
    target.set(part, at);
    return part.length;
  }
  slice(start, end) {
    return this.subarray(start, end);
  }
  fill(value, start = 0, end = this.length, encoding = "utf8") {
    if (typeof start === "string") [start, encoding] = [0, start];
    const from = bytes(value, encoding);
    for (let i = start; i < end; i++) this[i] = from.length ? from[(i - start) % from.length] : 0;
    return this;
  }
  indexOf(value, start = 0, encoding = "utf8") {
    if (typeof start === "string") [start, encoding] = [0, start];
    const wanted = bytes(value, encoding);
    const from = start < 0 ? Math.max(0, this.length + start) : start;
    for (let i = from; i + wanted.length <= this.length; i++) {
      let n = 0;
      while (n < wanted.length && this[i + n] === wanted[n]) n++;
      if (n === wanted.length) return i;
    }
    return -1;
  }
  includes(value, start, encoding) {
    return this.indexOf(value, start, encoding) >= 0;
  }
  readUIntBE(offset, length) {
    let value = 0;
    for (let i = 0; i < length; i++) value = value * 256 + this[offset + i];
    return value;
  }
  readUIntLE(offset, length) {
    let value = 0;
    for (let i = length - 1; i >= 0; i--) value = value * 256 + this[offset + i];
    return value;
  }
}

const kinds = [["UInt8", "Uint8", 1], ["Int8", "Int8", 1], ["UInt16", "Uint16", 2], ["Int16", "Int16", 2], ["UInt32", "Uint32", 4], ["Int32", "Int32", 4], ["Float", "Float32", 4], ["Double", "Float64", 8], ["BigInt64", "BigInt64", 8], ["BigUInt64", "BigUint64", 8]];

function add(name, method) {
  for (const alias of [name, name.replace("UInt", "Uint")]) Object.defineProperty(Buffer.prototype, alias, { value: method, writable: true, configurable: true });
}

const data = (buffer) => new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
for (const [name, type, size] of kinds) {
  for (const order of size === 1 ? [""] : ["LE", "BE"]) {
    add(`read${name}${order}`, function (offset = 0) {
      return data(this)["get" + type](offset, order === "LE");
    });
    add(`write${name}${order}`, function (value, offset = 0) {
      data(this)["set" + type](offset, value, order === "LE");
      return offset + size;
    });
  }
}
