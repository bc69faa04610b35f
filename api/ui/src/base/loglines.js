/** @type {[pattern: RegExp, level: string][]} */
const LEVELS = [
  [/\b(ERROR|CRITICAL|FATAL|PANIC)\b|^\w*(Error|Exception)\b/, 'error'],
  [/\bWARN(ING)?\b/, 'warning'],
  [/\b(DEBUG|TRACE)\b/, 'debug'],
];
// A level stands near the start of a line.
const START = 80;

/** KEPT is the number of attempts whose logs the server keeps. */
export const KEPT = 100;

/** shortened reports whether the server has dropped a part of a log. */
export const shortened = (log) => /^\[windrow:truncated\]/m.test(log);

export const contains = (text, search) => !search || text.toLowerCase().includes(search.toLowerCase());

/**
 * lines returns the lines of a whole log that contain search, as {number, text, level}.
 * A browser is slow with long texts, so a notice replaces the lines before the last most characters.
 */
export function lines(log, search = '', most = Infinity) {
  const all = log.split('\n');
  if (all.at(-1) === '') all.pop();
  const found = all.filter((text) => contains(text, search));
  let first = found.length;
  for (let size = 0; first > 0 && size < most;) size += found[--first].length + 1;
  const levelOf = (text) => LEVELS.find(([pattern]) => pattern.test(text.slice(0, START)))?.[1] ?? '';
  const shown = found.slice(first).map((text, i) => ({ number: first + i, text, level: levelOf(text) }));
  const notice = `[Not shown: the first ${first} of ${found.length} ${search ? 'matching ' : ''}lines. Search and Download include them.]`;
  return first ? [{ number: -1, text: notice, level: 'warning' }, ...shown] : shown;
}
