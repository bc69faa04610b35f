// console writes to the attempt's log.
import { call, now } from "_windrow";
import { formatLine, inspect } from "./inspect.js";

const LOG = 3;

let indent = "";
const counts = new Map(),
  times = new Map();

function write(...args) {
  const text = formatLine(args);
  call(LOG, (indent ? indent + text.replaceAll("\n", "\n" + indent) : text) + "\n");
}

const elapsed = (label, more) => write(`${label}: ${(now() - (times.get(label) ?? now())).toFixed(3)}ms`, ...more);

export const console = {
  log: write,
  info: write,
  debug: write,
  warn: write,
  error: write,
  dir: (value) => write(inspect(value)),
  trace: (...args) =>
    write("Trace: " + formatLine(args) + "\n" + new Error().stack.split("\n").slice(2).join("\n").trimEnd()),
  assert: (condition, ...args) =>
    condition || write(...(args.length ? ["Assertion failed:", ...args] : ["Assertion failed"])),
  group: (...args) => {
    if (args.length) write(...args);
    indent += "  ";
  },
  groupEnd: () => (indent = indent.slice(2)),
  count: (label = "default") => {
    counts.set(label, (counts.get(label) ?? 0) + 1);
    write(`${label}: ${counts.get(label)}`);
  },
  countReset: (label = "default") => counts.delete(label),
  time: (label = "default") => times.set(label, now()),
  timeLog: (label = "default", ...more) => elapsed(label, more),
  timeEnd: (label = "default") => {
    elapsed(label, []);
    times.delete(label);
  },
  table: (rows) => {
    if (rows === null || typeof rows !== "object") return write(rows);
    const names = [
      ...new Set(Object.values(rows).flatMap((row) => (row && typeof row === "object" ? Object.keys(row) : []))),
    ];
    const cells = [
      ["", ...names],
      ...Object.entries(rows).map(([i, row]) => [
        i,
        ...names.map((n) => (row?.[n] === undefined ? "" : inspect(row[n]))),
      ]),
    ];
    const widths = cells[0].map((_, i) => Math.max(...cells.map((line) => line[i].length)));
    write(
      cells
        .map((line) =>
          line
            .map((cell, i) => cell.padEnd(widths[i]))
            .join("  ")
            .trimEnd(),
        )
        .join("\n"),
    );
  },
};
console.groupCollapsed = console.group;
