// Says common cron expressions in words.

const WEEKDAYS = ['Sundays', 'Mondays', 'Tuesdays', 'Wednesdays', 'Thursdays', 'Fridays', 'Saturdays', 'Sundays'];
const SHORT = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const NAMED = {
  '@hourly': '0 * * * *',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@weekly': '0 0 * * 0',
  '@monthly': '0 0 1 * *',
};

const number = (text) => (/^\d+$/.test(text) ? Number(text) : undefined);
const two = (n) => String(n).padStart(2, '0');

function days(day, month, weekday) {
  if (month !== '*') return undefined;
  if (weekday === '*') return day === '*' ? 'every day' : day === '1' ? 'first day of the month' : undefined;
  if (day !== '*') return undefined;
  if (['mon-fri', '1-5'].includes(weekday)) return 'weekdays';
  return WEEKDAYS[number(weekday) ?? SHORT.indexOf(weekday)];
}

/** cronText says when a cron expression is due. It returns unusual ones unchanged. */
export function cronText(cron) {
  const [minute, hour, day, month, weekday, ...more] = (NAMED[cron] ?? cron).trim().toLowerCase().split(/\s+/);
  const on = !more.length && days(day, month, weekday);
  if (!on) return cron;
  const every = minute.match(/^\*\/(\d+)$/)?.[1];
  if (hour === '*' && on === 'every day') {
    if (60 % every === 0) return `every ${every} minutes`;
    if (number(minute) !== undefined) return number(minute) ? `every hour at :${two(minute)}` : 'every hour';
  }
  if (number(minute) === undefined || number(hour) === undefined) return cron;
  return `${on} at ${two(hour)}:${two(minute)}`;
}

/**
 * timezoneOf returns the time zone of a workflow's schedule, if it has one. A schedule can be just a cron expression.
 * @param {import('./api.js').WorkflowSchedule} [schedule]
 */
export const timezoneOf = (schedule) => (typeof schedule === 'string' ? undefined : schedule?.timezone);
