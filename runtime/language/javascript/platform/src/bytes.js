import { Buffer } from "node:buffer";

/** Returns a string or binary data as a Buffer, which shares the memory of the latter. */
export function toBuffer(data, encoding) {
  if (typeof data === "string" && encoding === "hex" && data.length % 2)
    throw Object.assign(new TypeError("hex needs an even number of digits"), { code: "ERR_INVALID_ARG_VALUE" });
  if (typeof data === "string") return Buffer.from(data, encoding);
  if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  if (data instanceof ArrayBuffer) return Buffer.from(data);
  throw Object.assign(new TypeError("the data must be a string, a Buffer, a typed array or an ArrayBuffer"), {
    code: "ERR_INVALID_ARG_TYPE",
  });
}

/** Returns a Buffer as a string if there is an encoding. */
export const encoded = (buffer, encoding) => (encoding && encoding !== "buffer" ? buffer.toString(encoding) : buffer);

const PIECE = 1 << 20;

/** Splits bytes into parts that fit into a call of the host. */
export function* piecesOf(bytes) {
  for (let at = 0; at < bytes.length; at += PIECE) yield bytes.subarray(at, at + PIECE);
}
