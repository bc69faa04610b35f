// When a schedule is due, as texts for a form.

import { quote } from '../base/shell.js';

/** CLOCKS lists common cron expressions. */
export const CLOCKS = [
  ['Every hour', '0 * * * *'],
  ['Every day at 02:00', '0 2 * * *'],
  ['Weekdays at 09:00', '0 9 * * mon-fri'],
  ['Mondays at 06:00', '0 6 * * mon'],
  ['First of the month', '0 3 1 * *'],
];

// These fields say what runs, not when.
const WHAT = ['task', 'input', 'args', 'kwargs', 'canvas', 'workflow', 'params'];

/**
 * textsOf returns the form's fields for a definition: {kind, cron, every, timezone,
 * overlap, original}. original is the definition without its call, so it includes options such as the queue.
 */
export function textsOf(definition = {}) {
  const d = typeof definition === 'string' ? { cron: definition } : definition;
  return {
    kind: d.every ? 'every' : d.cron || !Object.keys(d).length ? 'cron' : 'other',
    cron: d.cron ?? '',
    every: d.every ? String(d.every.rawJSON ?? d.every) : '',
    timezone: d.timezone ?? '',
    overlap: d.overlap ?? '',
    original: Object.fromEntries(Object.entries(d).filter(([name]) => !WHAT.includes(name))),
  };
}

/** definitionOf returns the original definition with the fields that the user has edited. */
export function definitionOf(texts) {
  const before = textsOf(texts.original);
  const definition = { ...texts.original };
  const wanted = {
    cron: texts.kind === 'cron' ? texts.cron : '',
    every: texts.kind === 'every' ? texts.every : '',
    timezone: texts.timezone,
    overlap: texts.overlap,
  };
  for (const [name, text] of Object.entries(wanted)) {
    if (text === before[name]) continue;
    if (text) definition[name] = text;
    else delete definition[name];
  }
  return definition;
}

/** callOf returns the fields of a definition that say what runs. */
export const callOf = (d) => Object.fromEntries(Object.entries(d).filter(([k]) => WHAT.includes(k)));

/** flagsOf returns the flags of windrow schedule set for a definition. */
export const flagsOf = (d) =>
  ['cron', 'every', 'timezone', 'overlap', 'jitter']
    .filter((k) => d[k])
    .map((k) => `--${k} ${quote(String(d[k]))}`)
    .join(' ');
