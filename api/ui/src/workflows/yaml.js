// Writes JSON as YAML, the format that people write workflows in. The server
// stores a definition without its comments.

// Texts that YAML would read as something else need quotes.
const PLAIN = /^[A-Za-z_/][\w ./@*+-]*$/;
const WORDS = /^(true|false|null|yes|no|on|off|~)$/i;
const WIDTH = 100;

const text = (s) => (PLAIN.test(s) && !WORDS.test(s) && !s.endsWith(' ') ? s : JSON.stringify(s));
const key = (k) => (/^[\w.-]+$/.test(k) && !/^[\d.-]/.test(k) && !WORDS.test(k) ? k : JSON.stringify(k));

// A value on one line, such as {max: 3, backoff: 10s}.
function flow(v) {
  if (typeof v === 'string') return text(v);
  if (v === null || typeof v !== 'object') return String(v);
  if (JSON.isRawJSON?.(v)) return v.rawJSON;
  if (Array.isArray(v)) return `[${v.map(flow).join(', ')}]`;
  return `{${Object.entries(v)
    .map(([k, m]) => `${key(k)}: ${flow(m)}`)
    .join(', ')}}`;
}

const depth = (v) =>
  v !== null && typeof v === 'object' && !JSON.isRawJSON?.(v) ? 1 + Math.max(0, ...Object.values(v).map(depth)) : 0;

/** yamlOf returns the text of a value. Small objects and lists are on one line. */
export function yamlOf(value, indent = '') {
  const line = flow(value);
  if (!depth(value) || (indent && depth(value) < 3 && line.length + indent.length < WIDTH)) return line;
  const inner = `${indent}  `;
  const part = (m) => {
    const written = yamlOf(m, inner);
    return written.startsWith('\n') ? written : ` ${written}`;
  };
  const lines = Array.isArray(value)
    ? value.map((m) => `${indent}-${part(m)}`)
    : Object.entries(value).map(([k, m]) => `${indent}${key(k)}:${part(m)}`);
  return (indent ? '\n' : '') + lines.join('\n');
}

/** shortOf returns a value on one line if it fits, and otherwise as yamlOf. */
export function shortOf(value) {
  const line = flow(value);
  return line.length < WIDTH / 2 ? line : yamlOf(value);
}
