// Random numbers, which are new in each attempt.
import { fill } from "_windrow";
import { lineOf } from "../src/errors.js";
import { running } from "../src/current.js";

const MAX_PLACES = 10;
const importPlaces = new Set();

/** Names the lines that drew random bytes at import time. A generator of IDs that is seeded there repeats its IDs. */
export const randomWarnings = () =>
  [...importPlaces].map(
    (place) =>
      `${place}: all tasks share the random values that this line creates at import time: create IDs and keys in a task`,
  );

const hex = Array.from({ length: 256 }, (_, i) => i.toString(16).padStart(2, "0"));

export const crypto = {
  getRandomValues(array) {
    if (
      !ArrayBuffer.isView(array) ||
      array instanceof DataView ||
      array instanceof Float32Array ||
      array instanceof Float64Array
    ) {
      throw new DOMException("getRandomValues expects an array of integers", "TypeMismatchError");
    }
    if (array.byteLength > 65536)
      throw new DOMException("getRandomValues fills at most 65536 bytes", "QuotaExceededError");
    if (!running() && importPlaces.size < MAX_PLACES) importPlaces.add(lineOf(new Error()));
    fill(array);
    return array;
  },
  randomUUID() {
    const bytes = crypto.getRandomValues(new Uint8Array(16));
    bytes[6] = (bytes[6] & 0x0f) | 0x40;
    bytes[8] = (bytes[8] & 0x3f) | 0x80;
    const text = Array.from(bytes, (byte) => hex[byte]).join("");
    return [text.slice(0, 8), text.slice(8, 12), text.slice(12, 16), text.slice(16, 20), text.slice(20)].join("-");
  },
};
