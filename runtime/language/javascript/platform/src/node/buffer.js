// The npm package buffer, with base64url, the interpreter's fast encodings, and the methods that drivers call directly.
import { Buffer, kMaxLength, SlowBuffer } from "buffer/";
import { Blob, File } from "../../node_modules/formdata-node/lib/form-data.js";
import { decode, encode, fromBase64, fromHex, toBase64, toHex } from "windrow:sandbox";

const { from, byteLength, isEncoding, prototype } = Buffer;
const { toString, write } = prototype;

const toBase64URL = (bytes) => toBase64(bytes).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
const utf8 = { toBytes: (text) => encode(text.toWellFormed()), toText: decode };
const codecs = new Map([
  ["utf8", utf8],
  ["utf-8", utf8],
  ["hex", { toBytes: fromHex, toText: toHex }],
  ["base64", { toBytes: fromBase64, toText: toBase64 }],
  ["base64url", { toBytes: fromBase64, toText: toBase64URL }],
]);

/** Returns undefined for an encoding that is left to the package. */
const codecOf = (encoding) => (encoding ? codecs.get(String(encoding).toLowerCase()) : utf8);
const bytesOf = (value, encoding) => (typeof value === "string" ? codecOf(encoding)?.toBytes(value) : undefined);

Buffer.isEncoding = (encoding) => Boolean(encoding && codecOf(encoding)) || isEncoding(encoding);

// Like Node.js, it assumes that base64 and hex are valid.
Buffer.byteLength = (value, encoding) => {
  if (typeof value !== "string") return byteLength(value);
  if (codecOf(encoding) === utf8) return utf8.toBytes(value).byteLength;
  return /^base64(url)?$/i.test(encoding) ? (value.replace(/==?$/, "").length * 3) >>> 2 : byteLength(value, encoding);
};

Buffer.from = (value, encoding, length) => {
  const bytes = bytesOf(value, encoding);
  return bytes ? from(bytes) : from(value, encoding, length);
};

// It writes only whole characters.
prototype.write = function (text, ...rest) {
  if (typeof text !== "string") throw new TypeError("argument must be a string");
  const encoding = rest.find((arg) => typeof arg === "string");
  const [offset = 0, length = this.length] = rest.filter((arg) => typeof arg !== "string");
  if (!(offset >= 0 && offset <= this.length && length >= 0))
    throw new RangeError("Attempt to write outside buffer bounds");
  const codec = codecOf(encoding);
  if (!codec) return write.call(this, text, offset, /^(ucs|utf)/i.test(encoding) ? length & ~1 : length, encoding);
  const bytes = new Uint8Array(codec.toBytes(text));
  let size = Math.min(bytes.length, length, this.length - offset);
  while (codec === utf8 && (bytes[size] & 0xc0) === 0x80) size--;
  this.set(bytes.subarray(0, size), offset);
  return size;
};

prototype.toString = function (encoding, start = 0, end = this.length) {
  const codec = codecOf(encoding);
  return codec
    ? codec.toText(this.subarray(Math.max(start, 0), Math.max(end, 0)))
    : toString.call(this, encoding, start, end);
};

// The package never finds an empty value.
for (const [name, usualStart] of Object.entries({ indexOf: 0, lastIndexOf: Infinity })) {
  const search = prototype[name];
  prototype[name] = function (value, start, encoding) {
    if (value?.length !== 0) return search.call(this, value, start, encoding);
    return this.subarray(0, typeof start === "number" ? start : usualStart).length;
  };
}

// Here it accepts a Buffer, but no other Uint8Array.
for (const name of ["copy", "equals", "indexOf", "lastIndexOf"]) {
  const method = prototype[name];
  prototype[name] = function (other, ...rest) {
    const isPlain = other instanceof Uint8Array && !Buffer.isBuffer(other);
    return method.call(this, isPlain ? from(other.buffer, other.byteOffset, other.length) : other, ...rest);
  };
}

for (const encoding of ["ascii", "base64", "base64url", "hex", "latin1", "ucs2", "utf8"]) {
  prototype[`${encoding}Slice`] = function (start, end) {
    return this.toString(encoding, start, end);
  };
  prototype[`${encoding}Write`] = function (text, offset = 0, length = this.length - offset) {
    return this.write(text, offset, length, encoding);
  };
}

for (const name of ["BigUInt64BE", "BigUInt64LE"].flatMap((type) => [`read${type}`, `write${type}`])) {
  prototype[name.replace("UInt", "Uint")] = prototype[name];
}

const constants = { MAX_LENGTH: kMaxLength, MAX_STRING_LENGTH: 2 ** 30 - 1 };

export default { Blob, Buffer, File, SlowBuffer, atob, btoa, constants, kMaxLength };
