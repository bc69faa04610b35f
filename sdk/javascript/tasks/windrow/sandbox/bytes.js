// Views of buffers, and texts of code units.

/** Returns the bytes of a buffer or a view of one, without copying. */
export function bytesOf(source = new ArrayBuffer(0)) {
  if (ArrayBuffer.isView(source)) return new Uint8Array(source.buffer, source.byteOffset, source.byteLength);
  if (source instanceof ArrayBuffer || source instanceof SharedArrayBuffer) return new Uint8Array(source);
  throw new TypeError("the data must be a Buffer, a typed array or an ArrayBuffer");
}

/** Returns the text with these UTF-16 code units. */
export function textOf(units) {
  let text = "";
  for (let at = 0; at < units.length; at += 8192)
    text += String.fromCharCode.apply(null, units.subarray(at, at + 8192));
  return text;
}
