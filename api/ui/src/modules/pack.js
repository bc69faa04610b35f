// Packs a source file as windrow push does: a tar file with a manifest,
// compressed with gzip.

const BLOCK = 512;
const LANGUAGES = { py: 'python', js: 'javascript', mjs: 'javascript' };
const text = new TextEncoder();

/** nameOf returns the name of the module for a file. */
export const nameOf = (file) => file.name.replace(/\.[^.]*$/, '').replace(/[^\w-]/g, '_');

/**
 * pack returns {type, body, language} for the upload of a .wasm, .py or .js file.
 * Its error says what to do with other files.
 */
export async function pack(file) {
  const extension = file.name.split('.').pop().toLowerCase();
  if (extension === 'wasm') return { type: 'application/wasm', body: file, language: 'WebAssembly' };
  const language = LANGUAGES[extension];
  if (!language) throw new Error(`${file.name} is not a .wasm, .py or .js file. To upload a folder, use windrow push.`);
  const source = await file.text();
  if (language === 'python' && /^# \/\/\/ script[^]*?dependencies\s*=\s*\[\s*#?\s*["']/m.test(source)) {
    throw new Error(`${file.name} has dependencies, which a browser cannot install. Use windrow push ${file.name}.`);
  }
  const name = `${nameOf(file)}.${extension}`;
  const entry = language === 'python' ? nameOf(file) : name;
  const parts = [
    ...entryOf('app/windrow.json', text.encode(JSON.stringify({ language, entry }))),
    ...entryOf(`app/${name}`, new Uint8Array(await file.arrayBuffer())),
    new Uint8Array(2 * BLOCK),
  ];
  const body = await new Response(new Blob(parts).stream().pipeThrough(new CompressionStream('gzip'))).blob();
  return { type: 'application/gzip', body, language: language === 'python' ? 'Python' : 'JavaScript' };
}

// A file in a tar archive: its header and its content, filled up to whole blocks.
function entryOf(name, content) {
  const header = new Uint8Array(BLOCK);
  const write = (value, at) => header.set(text.encode(value), at);
  const octal = (n, length) => n.toString(8).padStart(length, '0');
  write(name, 0);
  write(`${octal(0o644, 7)}\0${octal(0, 7)}\0${octal(0, 7)}\0${octal(content.length, 11)}\0${octal(0, 11)}\0`, 100);
  write('        0', 148); // the checksum counts as spaces; 0 is a regular file
  write('ustar  \0', 257);
  write(
    `${octal(
      header.reduce((sum, b) => sum + b, 0),
      6,
    )}\0 `,
    148,
  );
  return [header, content, new Uint8Array((BLOCK - (content.length % BLOCK)) % BLOCK)];
}
