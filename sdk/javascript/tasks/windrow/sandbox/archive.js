// The files of the mounted archives.
import { decode, file } from "_windrow";

/** Returns the content of a file as text. */
export function readText(path) {
  const content = file(path);
  if (!content) throw new Error(`${path}: there is no such file`);
  return decode(content);
}

/** Returns the place in the user's files, such as "/app/jobs.ts:12", of a position in a bundle. jsbundle describes the table. */
export function originalPlace(bundle, line, column) {
  const table = file(bundle + ".lines");
  if (!table) return `${bundle}:${line}`;
  const start = new Uint8Array(table).indexOf(10) + 1;
  const rows = new DataView(table, start);
  const cell = (row, i) => rows.getUint32(16 * row + 4 * i, true);
  let low = 0;
  for (let high = rows.byteLength / 16; low < high;) {
    const middle = (low + high) >> 1;
    if ((cell(middle, 0) + 1 - line || cell(middle, 1) + 1 - column) <= 0) low = middle + 1;
    else high = middle;
  }
  if (!low) return `${bundle}:${line}`;
  const files = JSON.parse(decode(new Uint8Array(table, 0, start)));
  return `/app/${files[cell(low - 1, 2)]}:${cell(low - 1, 3) + 1}`;
}
