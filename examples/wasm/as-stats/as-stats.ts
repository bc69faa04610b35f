// as-stats is a task in AssemblyScript. It reads a JSON list of numbers from
// stdin, writes statistics as JSON to stdout, and a line to stderr for the log.
// With the WASI shim, `process` uses WASI, so the module needs no other imports.
// Do not use the shim's console: it writes everything to stdout, even
// console.error, and stdout is the result.

const text = slurp();
const numbers = parse(text);
process.stderr.write("as-stats: " + numbers.length.toString() + " numbers\n");
process.stdout.write(statistics(numbers) + "\n");

// fail writes a line to the log and ends the task.
function fail(why: string): void {
  process.stderr.write("as-stats: " + why + "\n");
  process.exit(1);
}

// slurp reads all of stdin.
function slurp(): string {
  let all = new Uint8Array(64 << 10);
  let length = 0;
  while (true) {
    const n = process.stdin.read(all.buffer, length);
    if (n <= 0) break;
    length += n;
    if (length == all.length) {
      const larger = new Uint8Array(2 * length);
      larger.set(all);
      all = larger;
    }
  }
  return String.UTF8.decode(all.buffer.slice(0, length));
}

// parse decodes a JSON list of numbers.
function parse(s: string): StaticArray<f64> {
  const found: f64[] = [];
  let i = space(s, 0);
  if (i == s.length || s.charCodeAt(i) != 0x5b /* [ */) fail("give a list of numbers as input, such as [1, 2.5]");
  i = space(s, i + 1);
  while (i < s.length && s.charCodeAt(i) != 0x5d /* ] */) {
    const start = i;
    while (i < s.length && isNumeric(s.charCodeAt(i))) i++;
    const value = i > start ? parseFloat(s.substring(start, i)) : NaN;
    if (!isFinite(value)) fail("element " + found.length.toString() + " is not a number");
    found.push(value);
    i = space(s, i);
    if (i < s.length && s.charCodeAt(i) == 0x2c /* , */) i = space(s, i + 1);
  }
  if (found.length == 0) fail("the list is empty");
  return StaticArray.fromArray(found);
}

// space returns the first index from i that is not white space.
function space(s: string, i: i32): i32 {
  while (i < s.length && s.charCodeAt(i) <= 0x20) i++;
  return i;
}

function isNumeric(c: i32): bool {
  return (c >= 0x30 && c <= 0x39) || c == 0x2d || c == 0x2b || c == 0x2e || c == 0x65 || c == 0x45; // 0-9 - + . e E
}

// statistics returns the result as JSON. It uses Neumaier's compensated sum, so
// that the error does not grow with the length of the list.
function statistics(values: StaticArray<f64>): string {
  const count = values.length;
  const sorted = values.slice<StaticArray<f64>>();
  sorted.sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  const mean = sum(values) / f64(count);
  for (let i = 0; i < count; i++) values[i] = (values[i] - mean) * (values[i] - mean);
  const variance = sum(values) / f64(count);
  return (
    '{"count":' +
    count.toString() +
    ',"min":' +
    number(sorted[0]) +
    ',"max":' +
    number(sorted[count - 1]) +
    ',"mean":' +
    number(mean) +
    ',"median":' +
    number(quantile(sorted, 0.5)) +
    ',"p90":' +
    number(quantile(sorted, 0.9)) +
    ',"p99":' +
    number(quantile(sorted, 0.99)) +
    ',"stddev":' +
    number(Math.sqrt(variance)) +
    "}"
  );
}

function sum(values: StaticArray<f64>): f64 {
  let total: f64 = 0;
  let lost: f64 = 0;
  for (let i = 0; i < values.length; i++) {
    const v = values[i];
    const next = total + v;
    lost += Math.abs(total) >= Math.abs(v) ? total - next + v : v - next + total;
    total = next;
  }
  return total + lost;
}

// quantile interpolates between the two nearest values.
function quantile(sorted: StaticArray<f64>, q: f64): f64 {
  const at = q * f64(sorted.length - 1);
  const below = i32(Math.floor(at));
  const above = min(below + 1, sorted.length - 1);
  return sorted[below] + (sorted[above] - sorted[below]) * (at - f64(below));
}

// number formats a number as JSON. AssemblyScript adds .0 to whole numbers,
// which number removes.
function number(v: f64): string {
  const s = v.toString();
  return s.endsWith(".0") ? s.substring(0, s.length - 2) : s;
}
