// The npm package buffer, with base64url, the interpreter's fast UTF-8, and the methods that drivers call directly.
import { Buffer, kMaxLength, SlowBuffer } from "buffer/";
import { Blob, File } from "../../node_modules/formdata-node/lib/form-data.js";
import { decode, encode } from "windrow:sandbox";

const { from, byteLength, isEncoding, prototype } = Buffer;
const { toString, write } = prototype;

const isUTF8 = (encoding) => !encoding || encoding === "utf8" || encoding === "utf-8";
const isBase64URL = (encoding) => typeof encoding === "string" && encoding.toLowerCase() === "base64url";
const forReading = (encoding) => (isBase64URL(encoding) ? "base64" : encoding); // it accepts both alphabets

Buffer.isEncoding = (encoding) => isEncoding(forReading(encoding));

Buffer.from = (value, encoding, length) =>
  typeof value === "string" && isUTF8(encoding)
    ? from(encode(value.toWellFormed()))
    : from(value, forReading(encoding), length);

Buffer.byteLength = (value, encoding) =>
  typeof value === "string" && isUTF8(encoding)
    ? encode(value.toWellFormed()).byteLength
    : byteLength(value, forReading(encoding));

prototype.write = function (text, ...rest) {
  if (rest.includes("hex")) text = text.slice(0, text.search(/[^\da-f]|$/i) & ~1); // the package would read "1z" as 1
  return write.call(this, text, ...rest.map(forReading));
};

prototype.toString = function (encoding, start = 0, end = this.length) {
  if (isUTF8(encoding)) return decode(this.subarray(Math.max(start, 0), Math.max(end, 0)));
  const text = toString.call(this, forReading(encoding), start, end);
  return isBase64URL(encoding) ? text.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "") : text;
};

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
