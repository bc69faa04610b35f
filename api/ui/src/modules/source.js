// Reads the user's files from a source archive, and colours their code.

const BLOCK = 512;
const TEXT = /\.(py|pyi|js|mjs|ts|sql|sh|toml|ya?ml|json|cfg|ini|txt|md|html|j2|jinja2?)$/;
const GENERATED = /^windrow\.json$|\.bundle\.mjs$|\.dist-info\//;
const text = (bytes) => new TextDecoder().decode(bytes);
const field = (bytes) => text(bytes).split('\0')[0];

/**
 * unpack returns the text files in the head of an archive as {path, text}. The
 * installed packages are in other parts of it.
 */
export async function unpack(stream) {
  const tar = new Uint8Array(await new Response(stream.pipeThrough(new DecompressionStream('gzip'))).arrayBuffer());
  const files = [];
  let long = ''; // a long name is the content of the entry before its file
  for (let at = 0; at < tar.length && tar[at];) {
    const header = tar.subarray(at, at + BLOCK);
    const size = parseInt(field(header.subarray(124, 136)), 8) || 0;
    const content = tar.subarray(at + BLOCK, at + BLOCK + size);
    const path = (long || field(header.subarray(0, 100))).replace(/^app\//, '');
    long = text(header.subarray(156, 157)) === 'L' ? field(content) : '';
    if (!long && size && TEXT.test(path) && !GENERATED.test(path)) files.push({ path, text: text(content) });
    at += BLOCK + Math.ceil(size / BLOCK) * BLOCK;
  }
  return files;
}

/** locate returns {path, line} of the function with a name, or else of the first text that is this name. */
export function locate(files, name) {
  const word = name.replace(/\W/g, '.');
  for (const pattern of [`(def|function) ${word}\\(`, `["']${word}["']`]) {
    for (const file of files.filter((f) => LANGUAGES[extension(f.path)])) {
      const at = file.text.search(new RegExp(pattern));
      if (at >= 0) return { path: file.path, line: file.text.slice(0, at).split('\n').length };
    }
  }
  return undefined;
}

const extension = (path) => path.split('.').pop();
const QUOTED = String.raw`"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'`;
const grammar = (comment, long, words) =>
  new RegExp(
    String.raw`(?<comment>${comment})|(?<string>${long}|${QUOTED})|(?<keyword>@[\w.]+|\b(?:${words.replaceAll(' ', '|')})\b)`,
    'g',
  );
const python = grammar(
  '#.*',
  `"""[^]*?"""|'''[^]*?'''`,
  'and as assert async await break class continue def del elif else except False finally for from global if import in is lambda None not or pass raise return True try while with yield',
);
const javascript = grammar(
  String.raw`//.*|/\*[^]*?\*/`,
  '`[^`]*`',
  'async await break case catch class const continue else export false for from function if import let new null of return switch throw true try while',
);
const LANGUAGES = { py: python, pyi: python, js: javascript, mjs: javascript, ts: javascript };

/** linesOf returns the lines of a file. Each is a list of {text, kind}, where kind is comment, string, keyword or undefined. */
export function linesOf({ path, text: code }) {
  const lines = [[]];
  const add = (part, kind) =>
    part
      .split('\n')
      .forEach((piece, i) => (i ? lines.push([{ text: piece, kind }]) : lines.at(-1).push({ text: piece, kind })));
  const language = LANGUAGES[extension(path)];
  let at = 0;
  for (const found of language ? code.matchAll(language) : []) {
    add(code.slice(at, found.index));
    add(
      found[0],
      Object.keys(found.groups).find((kind) => found.groups[kind]),
    );
    at = found.index + found[0].length;
  }
  add(code.slice(at).trimEnd());
  return lines;
}
