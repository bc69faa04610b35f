// Converts between instants and the wall-clock times of a time zone.

const DAY = 86_400_000;
const WALL_CLOCK = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d(?:\.\d+)?)?)?$/;
const WITH_OFFSET = /\d:\d\d(\.\d+)? ?(Z|[+-]\d\d(:?\d\d)?)$/i;

// Returns the zone's offset from UTC at an instant, such as +01:00.
function offsetAt(ms, timeZone) {
  const text = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' }).format(ms);
  return text.match(/[+-]\d\d:\d\d/)?.[0] ?? '+00:00';
}

/** wallClock formats an instant in milliseconds as the time in a zone, such as 2027-01-31T09:00. */
export function wallClock(ms, zone) {
  const shift = -Date.parse(`1970-01-01T00:00:00${offsetAt(ms, zone)}`);
  return new Date(ms + shift).toISOString().slice(0, 16);
}

/**
 * readTime returns a typed time in RFC 3339 format. A time without an offset is
 * read in the zone; one with an offset is returned unchanged. It throws if the
 * text is not a time, or if daylight saving time skips or repeats it.
 */
export function readTime(text, zone) {
  if (WITH_OFFSET.test(text)) return text;
  const [, day, clock = '00:00', seconds = ':00'] = WALL_CLOCK.exec(text) ?? [];
  const local = `${day}T${clock}${seconds}`;
  const near = Date.parse(`${local}Z`);
  if (Number.isNaN(near)) throw new Error(`“${text}” is not a time. Use the format 2027-01-31 09:00.`);

  const offsets = new Set([offsetAt(near - DAY, zone), offsetAt(near + DAY, zone)]);
  const matches = [...offsets]
    .map((offset) => local + offset)
    .filter((time) => wallClock(Date.parse(time), zone) === `${day}T${clock}`);
  if (!matches.length) throw new Error(`${text} does not exist in ${zone}. Choose another time.`);
  if (matches.length > 1) throw new Error(`${text} occurs twice in ${zone}: as ${matches.join(' and as ')}.`);
  return matches[0];
}
