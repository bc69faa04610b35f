// JSON whose numbers keep their digits. A double would round ids and amounts.

/** exactly parses JSON for a request. It throws a RangeError if this browser would change a number. */
export const exactly = (text) =>
  JSON.parse(text, (_, value, context) => {
    if (typeof value !== 'number' || String(value) === context?.source) return value;
    if (JSON.rawJSON) return JSON.rawJSON(context.source);
    if (/\d{16}/.test(String(value).replace('.', '')) || Math.abs(value) > Number.MAX_SAFE_INTEGER)
      throw new RangeError('This browser would round a long number: update it, or use the command line.');
    return value;
  });
