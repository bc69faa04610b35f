// Sends awkward values through the logic of forms. This module also runs in a
// browser, because older versions of Node.js can't keep the digits of a number.
import { parse } from '../src/base/exact.js';
import { formOf, valueOf } from '../src/base/schema.js';

const SCHEMAS = [
  {},
  { enum: ['a', 1, null] },
  { type: ['integer', 'string'] },
  { type: 'string', default: 'default' },
  { type: 'boolean', default: true },
  { type: ['integer', 'null'], default: 10 },
  ...['string', 'integer', 'number', 'boolean', 'array', 'object'].flatMap((type) => [
    { type },
    { type: [type, 'null'] },
  ]),
  ...['date', 'iso-date-time', 'decimal', 'timedelta', 'password', 'textarea', 'uri'].map((format) => ({
    type: 'string',
    format,
  })),
];

// Returns the JSON texts of the shared values, and of strings and nested values that are built from them.
function values(awkward) {
  let seed = 1;
  const random = (n) => (seed = (seed * 48271) % 2147483647) % n;
  const pick = (list) => list[random(list.length)];
  const string = () =>
    JSON.stringify(Array.from({ length: random(4) }, () => pick([...awkward.strings, '\r', '\r\n'])).join(''));
  const value = (depth) =>
    [
      string,
      () => pick(awkward.json),
      () => `[${value(depth - 1)},${value(depth - 1)}]`,
      () => `{${string()}:${value(depth - 1)}}`,
    ][random(depth ? 4 : 2)]();
  return [
    ...awkward.strings.map((s) => JSON.stringify(s)),
    ...awkward.json,
    ...Array.from({ length: 300 }, () => value(3)),
  ];
}

/** submit returns the form's value after some fields were edited. Like a text area, it normalizes line endings. */
export function submit(form, edits) {
  const entries = form.fields.map(({ name, entry }) => {
    const text = edits[name] ?? entry.text;
    return { ...entry, text: typeof text === 'string' ? text.replace(/\r\n?/g, '\n') : text };
  });
  return valueOf(form, entries, 'America/Los_Angeles');
}

/** changedValues describes each value that a form has changed. awkward is the content of awkward-values.json. */
export function changedValues(awkward) {
  const changed = [];
  const expect = (what, got, want) =>
    JSON.stringify(got) !== want && changed.push(`${what}: ${JSON.stringify(got)}, want ${want}`);

  for (const json of values(awkward)) {
    const paramsWith = (other) => `{"x":${json},"unknown":${json},"other":"${other}"}`;
    const { params } = parse(`{"params":${paramsWith('old')}}`);
    for (const x of SCHEMAS) {
      const form = formOf({ properties: { x, missing: x, other: { type: 'string' } } }, params);
      expect(`untouched ${JSON.stringify(x)}`, submit(form, {}), paramsWith('old'));
      expect(`beside an edit ${JSON.stringify(x)}`, submit(form, { other: 'new' }), paramsWith('new'));
    }

    if (params.x === null) continue; // it has a checkbox instead of a text
    const form = formOf({ properties: { x: { type: 'string' } } }, params);
    const [{ kind, entry }] = form.fields;
    if (kind === 'text') expect('edited text', submit(form, { x: `>${entry.text}` }).x, `">${json.slice(1)}`);
    else expect('edited JSON', submit(form, { x: `[${entry.text}]` }).x, `[${json}]`);
  }
  return changed;
}
