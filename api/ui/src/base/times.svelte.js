import { on } from 'svelte/events';
import { route } from './route.svelte.js';

const ZONE = 'windrow-zone';
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** RANGES lists the time ranges that end now. */
export const RANGES = {
  '1h': { label: 'Last hour', ms: HOUR },
  '6h': { label: 'Last 6 hours', ms: 6 * HOUR },
  '24h': { label: 'Last 24 hours', ms: DAY },
  '168h': { label: 'Last 7 days', ms: 7 * DAY },
  '720h': { label: 'Last 30 days', ms: 30 * DAY },
};
const USUAL = '24h';

/**
 * Times holds the time range and the time zone that apply to every view. The
 * range is part of the URL, so that links contain it.
 */
class Times {
  /** zone is an IANA name, or empty for the browser's time zone. */
  zone = $state(localStorage.getItem(ZONE) ?? '');
  /** now is the current time, updated every ten seconds for texts such as "2 min ago". */
  now = $state(Date.now());

  /** name is the key in RANGES, or empty if the range has a fixed start and end. */
  name = $derived(route.query.since ? '' : route.query.range in RANGES ? route.query.range : USUAL);

  /** query selects the range in requests. A range that ends now has only since. */
  query = $derived(this.name ? { since: this.name } : { since: route.query.since, until: route.query.until });

  #formats = $derived(formats(this.zone || undefined));

  constructor() {
    setInterval(() => (this.now = Date.now()), 10_000);
  }

  /** ends returns the start and the end of the range in milliseconds. */
  ends() {
    if (this.name) return [Date.now() - RANGES[this.name].ms, Date.now()];
    return [Date.parse(route.query.since), Date.parse(route.query.until ?? '') || Date.now()];
  }

  /** pick sets a range that ends now. */
  pick(name) {
    route.go(route.section, route.id, { range: name === USUAL ? '' : name, since: '', until: '' });
  }

  /** fix sets a range between two times in milliseconds. Its label and the statistics have whole minutes. */
  fix(from, to) {
    [from, to] = [Math.floor(from / MINUTE) * MINUTE, Math.ceil(to / MINUTE) * MINUTE];
    route.go(route.section, route.id, {
      range: '',
      since: new Date(from).toISOString(),
      until: new Date(to).toISOString(),
    });
  }

  useZone(zone) {
    this.zone = zone;
    localStorage.setItem(ZONE, zone);
  }

  /** zoneName is the IANA name of the zone in which times are shown and typed. */
  get zoneName() {
    return this.zone || Intl.DateTimeFormat().resolvedOptions().timeZone;
  }

  /** label describes the range. */
  get label() {
    return this.name ? RANGES[this.name].label : `${this.at(route.query.since)} – ${this.at(route.query.until)}`;
  }

  /** clock formats the time of day, such as 14:02. */
  clock = (time) => this.#formats('clock', time);

  /** day formats a date, such as Thu 24 Dec. */
  day = (time) => this.#formats('day', time).replaceAll(',', '');

  /** date formats a time with its day and zone, such as Thu 24 Dec, 02:00 CET. */
  date = (time) => `${this.day(time)}, ${this.clock(time)} ${this.zoneAt(time)}`;

  /** runDate formats the date of a run in the time zone of its schedule, because the viewer can have another day. */
  runDate = (run) => (run.logical_date ? inZone(run.timezone).date(run.logical_date) : this.date(run.created_at));

  /** zoneAt returns the short name of the time zone. */
  zoneAt = (time) => (this.zone || new Date(time).getTimezoneOffset() ? this.exact(time).split(' ').at(-1) : 'UTC');

  /** at formats a time to the minute, with the date unless it is today. */
  at = (time) => {
    if (!time) return '';
    const today = this.day(time) === this.day(this.now);
    return today ? this.clock(time) : `${this.#formats('date', time)}, ${this.clock(time)}`;
  };

  /** exact formats a time with date, seconds and time zone. */
  exact = (time) => (time ? this.#formats('exact', time) : '');

  /** hint shows the exact time when you point at an element. */
  hint = (time) => (element) => on(element, 'pointerenter', () => (element.title = this.exact(time)));

  /** ago formats the distance to now, such as "2 h ago" or "in 5 min". */
  ago = (time) => {
    const ms = new Date(time).getTime() - Math.max(this.now, Date.now());
    const size = distance(Math.abs(ms));
    if (!size) return ms < 0 ? 'just now' : 'now';
    return ms < 0 ? `${size} ago` : `in ${size}`;
  };
}

function distance(ms) {
  if (ms < 10_000) return '';
  if (ms < MINUTE) return `${Math.round(ms / 1000)} s`;
  if (ms < HOUR) return `${Math.round(ms / MINUTE)} min`;
  if (ms < 2 * DAY) return `${Math.round(ms / HOUR)} h`;
  return `${Math.round(ms / DAY)} days`;
}

const CLOCK = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' };
const FORMATS = {
  clock: CLOCK,
  day: { weekday: 'short', day: 'numeric', month: 'short' },
  date: { day: 'numeric', month: 'short' },
  numbers: { day: '2-digit', month: '2-digit', year: 'numeric' },
  exact: {
    weekday: 'short',
    day: 'numeric',
    month: 'short',
    year: 'numeric',
    ...CLOCK,
    second: '2-digit',
    timeZoneName: 'short',
  },
};

const DAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sept', 'Oct', 'Nov', 'Dec'];
const two = (n) => String(n).padStart(2, '0');

// The same formats in the browser's own time zone. The first Intl.DateTimeFormat takes
// 30 ms, which would delay the first view.
const OWN = {
  clock: (t) => `${two(t.getHours())}:${two(t.getMinutes())}`,
  day: (t) => `${DAYS[t.getDay()]} ${OWN.date(t)}`,
  date: (t) => `${t.getDate()} ${MONTHS[t.getMonth()]}`,
};

// formats returns a function that formats times. It creates each formatter when it is
// first needed.
function formats(timeZone) {
  const made = {};
  return (name, time) => {
    const t = new Date(time);
    if (!timeZone && OWN[name]) return OWN[name](t);
    return (made[name] ??= new Intl.DateTimeFormat('en-GB', { timeZone, ...FORMATS[name] })).format(t);
  };
}

const zones = {};

/** inZone returns formats like those of times for the time zone of a schedule. iso returns a day such as 2026-12-24. */
export function inZone(zone) {
  const format = (zones[zone || 'UTC'] ??= formats(zone || 'UTC'));
  const [clock, exact] = ['clock', 'exact'].map((name) => (time) => format(name, time));
  const day = (time) => format('day', time).replaceAll(',', '');
  const date = (time) => `${day(time)}, ${clock(time)} ${exact(time).split(' ').at(-1)}`;
  return {
    name: zone || 'UTC',
    clock,
    exact,
    day,
    date,
    iso: (time) => format('numbers', time).split('/').reverse().join('-'),
  };
}

export const times = new Times();
