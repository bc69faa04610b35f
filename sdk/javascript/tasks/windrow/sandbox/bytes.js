// Views of buffers, and texts of code units.

/** Returns the bytes of a buffer or a view of one, without copying. */
export const bytesOf = (source) =>
  ArrayBuffer.isView(source)
    ? new Uint8Array(source.buffer, source.byteOffset, source.byteLength)
    : new Uint8Array(source ?? 0);

/** Returns the text with these UTF-16 code units. */
export function textOf(units) {
  let text = "";
  for (let at = 0; at < units.length; at += 8192)
    text += String.fromCharCode.apply(null, units.subarray(at, at + 8192));
  return text;
}
