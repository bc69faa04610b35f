// Converts between lists of arguments and command lines.

/** quote returns an argument as a shell needs it. */
export const quote = (word) => (/^[\w./:=,@+-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`);

const PIECE = /(\s+)|'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s'"\\]+)|./gs;

/** split returns the arguments of a command line. It knows quotes and backslashes, and expands nothing. */
export function split(label, line) {
  const words = [];
  let inWord = false;
  for (const [, space, single, double, escaped, plain] of line.matchAll(PIECE)) {
    if (!space) {
      const text = single ?? double?.replace(/\\(["\\$`])/g, '$1') ?? escaped ?? plain;
      if (text === undefined) throw new Error(`${label}: a quote is not closed, or the line ends with a backslash`);
      words.push((inWord ? words.pop() : '') + text);
    }
    inWord = !space;
  }
  return words;
}
