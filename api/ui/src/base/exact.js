// JSON whose numbers keep their digits. A double would round ids and amounts.

/** exactly parses JSON for a request. It throws a RangeError if this browser would change a number. */
export const exactly = (text) =>
  JSON.parse(text, (_, value, context) => {
    if (typeof value !== 'number' || String(value) === context?.source) return value;
    if (JSON.rawJSON) return JSON.rawJSON(context.source);
    if (/\d{16}/.test(String(value).replace('.', '')) || Math.abs(value) > Number.MAX_SAFE_INTEGER)
      throw new RangeError('This browser would round a long number. Update the browser, or use the CLI.');
    return value;
  });

// The fields of the API that hold values of users. The web UI computes with the numbers in all others.
const VALUES = new Set([
  'args',
  'default',
  'definition',
  'extra',
  'form',
  'headers',
  'input',
  'kwargs',
  'over',
  'params',
  'result',
  'value',
]);
const NUMBERS = /(?<=[\s[:,])-?\d[\d.eE+-]*(?=[\s,\]}])/g;

function withDoubles(value, field) {
  if (JSON.isRawJSON(value)) return /^-?\d{16,}$/.test(value.rawJSON) ? value : Number(value.rawJSON);
  if (value === null || typeof value !== 'object') return value;
  // The keys of tasks are names of steps.
  for (const key of Object.keys(value))
    if (field === 'tasks' || !VALUES.has(key)) value[key] = withDoubles(value[key], field === 'tasks' ? '' : key);
  return value;
}

/** parse reads a response. In values of users, a number such as 1.10 becomes JSON.rawJSON. Most responses have none, and are parsed faster. */
export const parse = (text) =>
  JSON.rawJSON && text.match(NUMBERS)?.some((n) => String(Number(n)) !== n)
    ? withDoubles(exactly(text))
    : JSON.parse(text);
