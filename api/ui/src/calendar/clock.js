// When a schedule is due, as texts for a form.

/** CLOCKS lists common cron expressions. */
export const CLOCKS = [
  ['Every hour', '0 * * * *'],
  ['Every day at 02:00', '0 2 * * *'],
  ['Weekdays at 09:00', '0 9 * * mon-fri'],
  ['Mondays at 06:00', '0 6 * * mon'],
  ['First of the month', '0 3 1 * *'],
];

const SIMPLE = ['cron', 'every', 'timezone', 'overlap', 'jitter', 'start', 'end'];
// These fields say what runs, not when.
const WHAT = ['task', 'input', 'args', 'kwargs', 'canvas', 'workflow', 'params'];

/**
 * textsOf returns the fields of the form for a definition: {kind, cron, every,
 * timezone, overlap, jitter, rest}. rest holds everything that has no field.
 */
export function textsOf(definition = {}) {
  const d = typeof definition === 'string' ? { cron: definition } : definition;
  const rest = Object.fromEntries(Object.entries(d).filter(([k]) => !SIMPLE.includes(k) && !WHAT.includes(k)));
  return {
    kind: d.every ? 'every' : d.cron || !Object.keys(d).length ? 'cron' : 'other',
    cron: d.cron ?? '',
    every: d.every ? String(d.every.rawJSON ?? d.every) : '',
    timezone: d.timezone ?? '',
    overlap: d.overlap ?? '',
    jitter: d.jitter ? String(d.jitter.rawJSON ?? d.jitter) : '',
    start: d.start,
    end: d.end,
    rest,
  };
}

/** definitionOf returns the definition for the fields of the form. */
export function definitionOf({ kind, cron, every, timezone, overlap, jitter, start, end, rest }) {
  const clock = kind === 'cron' ? { cron } : kind === 'every' ? { every } : {};
  const all = { ...rest, ...clock, timezone, overlap, jitter, start, end };
  return Object.fromEntries(Object.entries(all).filter(([, v]) => v !== undefined && v !== ''));
}

/** callOf returns the fields of a definition that say what runs. */
export const callOf = (d) => Object.fromEntries(Object.entries(d).filter(([k]) => WHAT.includes(k)));

/** flagsOf returns the flags of windrow schedule put for a definition. */
export const flagsOf = (d) =>
  ['cron', 'every', 'timezone', 'overlap', 'jitter']
    .filter((k) => d[k])
    .map((k) => `--${k} ${/^[\w./-]+$/.test(d[k]) ? d[k] : `'${d[k]}'`}`)
    .join(' ');
