// Formats numbers, durations and ids. Times are in times.svelte.js, because
// they depend on the time zone.
import { cronText } from './cron.js';

export { ended, runEnded, running } from './states.js';

export const STATES = [
  'pending',
  'received',
  'started',
  'deferred',
  'retry',
  'success',
  'failure',
  'revoked',
  'skipped',
  'upstream_failed',
];

export const RUN_STATES = ['queued', 'running', 'success', 'failed', 'cancelled'];
export const KINDS = ['workflow', 'task', 'chain', 'group', 'chord', 'map', 'starmap', 'chunks'];

/**
 * born returns the time at which an id was created, in milliseconds. A UUIDv7
 * begins with this time.
 */
export const born = (id) => parseInt(id.slice(0, 8) + id.slice(9, 13), 16);

/**
 * brief returns the short form of an id, which the API and the command line
 * accept, too. The tasks of a run have the run's id and a number.
 */
export function brief(id) {
  const h = (id ?? '').replaceAll('-', '');
  if (h.endsWith('00000000')) return h.slice(16, 24);
  if (h.length === 32 && h.slice(24, 26) === '00') return `${h.slice(16, 24)}.${h.slice(24).replace(/^0+/, '')}`;
  return h.slice(-8);
}

/** span formats a duration in milliseconds. */
export function span(ms) {
  if (ms === undefined || ms === null || Number.isNaN(ms)) return '';
  if (ms <= 0) return '< 1 ms'; // the clock was too coarse
  if (ms < 1) return `${Math.round(ms * 1000)} µs`;
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1000) return `${ms.toFixed(0)} ms`;
  if (ms < 60_000) return `${(ms / 1000).toFixed(1)} s`;
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 60) return `${minutes} min ${Math.floor((ms % 60_000) / 1000)} s`;
  if (minutes < 48 * 60) return `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
  return `${Math.floor(minutes / 1440)} d ${Math.floor(minutes / 60) % 24} h`;
}

// The first Intl.NumberFormat takes 40 ms, which would delay every first view.

/** count formats a number with separators, such as 12,345. */
export const count = (n) => String(Number((n ?? 0).toFixed(3))).replace(/\B(?=(\d{3})+(?!\d))/g, ',');

/** about formats a number with at most three digits, such as 12.3K. */
export function about(n) {
  if (n < 10_000) return count(n);
  const units = ['', 'K', 'M', 'B', 'T'];
  let i = 0;
  for (n = Number(n.toPrecision(3)); n >= 1000 && i < units.length - 1; i++) n /= 1000;
  return `${Number(n.toPrecision(3))}${units[i]}`;
}

/** many returns a number with its noun: many(1, 'task') is "1 task". */
export const many = (n, noun, plural = `${noun}s`) => `${count(n)} ${n === 1 ? noun : plural}`;

/** rate formats a number per second. */
export function rate(n) {
  if (!n) return '0';
  return n < 10 ? String(Number(n.toPrecision(2))) : about(Math.round(n));
}

export function bytes(n) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let i = 0;
  for (; n >= 1024 && i < units.length - 1; i++) n /= 1024;
  return `${i && n < 100 ? n.toFixed(1) : Math.round(n)} ${units[i]}`;
}

// Formats an asset rule: the name of an asset, or {all: […]} or {any: […]} of
// further rules.
const assets = (rule, inner) => {
  if (typeof rule === 'string') return rule;
  const text = (rule.all ?? rule.any).map((r) => assets(r, true)).join(rule.all ? ' and ' : ' or ');
  return inner ? `(${text})` : text;
};

function clockOf(d) {
  if (d.cron) return `${cronText(d.cron)}${d.timezone ? `, ${d.timezone}` : ''}`;
  if (d.every) return `every ${typeof d.every === 'string' ? d.every : `${JSON.stringify(d.every)} s`}`;
  if (d.solar) return `${d.solar.event} at ${JSON.stringify(d.solar.latitude)}, ${JSON.stringify(d.solar.longitude)}`;
  if (d.next) return `computed by ${d.next.task}`;
  return d.at ? 'at fixed times' : '';
}

/** when describes the ticks of a schedule, which can be only a cron expression. */
export function when(schedule) {
  const d = typeof schedule === 'string' ? { cron: schedule } : schedule;
  const text = [clockOf(d), d.assets && `when ${assets(d.assets)} is updated`].filter(Boolean).join(', ');
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** callText returns the name of a task with its arguments. */
export const callText = (t) => t.shadow || (t.arguments ? `${t.task}(${t.arguments})` : t.task);

// These types add nothing to their messages.
const PLAIN = new Set(['dependency', 'skipped', 'revoked', 'marked']);

/** errorText returns an error with its type, because a KeyError has only a key as its message. */
export const errorText = (e) => (!e.message ? e.type : PLAIN.has(e.type) ? e.message : `${e.type}: ${e.message}`);

/** namesOf splits a comma-separated list of names. */
export const namesOf = (text = '') =>
  text
    .split(',')
    .map((name) => name.trim())
    .filter(Boolean);
