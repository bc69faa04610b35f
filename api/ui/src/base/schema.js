// Builds forms from a JSON Schema, and reads their values.
//
// A form never changes a value on its own. A field that the user has not edited
// returns its original value, and a value that its usual control cannot hold is
// edited as JSON.

import { exactly } from './exact.js';
import { readTime } from './zones.js';

const KINDS = { integer: 'number', number: 'number', boolean: 'switch', string: 'text' };
const STRING_KINDS = { date: 'date', 'date-time': 'time', 'iso-date-time': 'time' };
const NUMBER = /^-?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;

const isNumber = (value) => typeof value === 'number' || Boolean(JSON.isRawJSON?.(value));
const isObject = (value) => value !== null && typeof value === 'object' && !Array.isArray(value) && !isNumber(value);
const sameJSON = (a, b) => JSON.stringify(a) === JSON.stringify(b);
const member = (object, name) => (Object.hasOwn(object, name) ? object[name] : undefined);

// A text area turns every line ending into \n, so the original ones can only be restored if they are all alike.
function fitsTextArea(text) {
  const endings = new Set(text.match(/\r\n|[\r\n]/g));
  return endings.size < 2 && !endings.has('\r') && !text.includes('\0');
}

// Whether a kind of control can hold a value.
const FITS = {
  text: (value) => typeof value === 'string' && fitsTextArea(value),
  time: (value) => typeof value === 'string' && !/[\r\n]/.test(value),
  date: (value) => typeof value === 'string' && new Date(value).toJSON()?.slice(0, 10) === value,
  number: isNumber,
  switch: (value) => typeof value === 'boolean',
};

function usualKind(schema) {
  if (schema.enum) return 'choice';
  if (schema.format === 'decimal' || schema.format === 'timedelta') return 'text';
  const types = [schema.type].flat().filter((type) => type !== 'null');
  if (types.length !== 1) return 'json';
  return (types[0] === 'string' && STRING_KINDS[schema.format]) || KINDS[types[0]] || 'json';
}

// original is undefined if the value is missing. The field then shows the default.
function fieldOf(name, schema, original, required) {
  const shown = original === undefined ? schema.default : original;
  const usual = usualKind(schema);
  const allowsNull = shown === null || [schema.type].flat().includes('null');
  const fits = shown === undefined || shown === null || !FITS[usual] || FITS[usual](shown);
  const kind = fits ? usual : 'json';
  const options = [...(schema.enum ?? [])];
  if (kind === 'choice' && shown !== undefined && !options.some((o) => sameJSON(o, shown))) options.push(shown);

  const field = {
    name,
    kind,
    original,
    options,
    label: schema.title ?? name,
    about: schema.description ?? '',
    required: required && !('default' in schema),
    // JSON and lists of choices can spell null themselves.
    nullable: allowsNull && kind !== 'json' && kind !== 'choice',
    secret: schema.format === 'password',
    long: kind === 'json' || schema.format === 'textarea' || schema.maxLength > 200,
    seconds: schema.format === 'timedelta',
    crlf: typeof shown === 'string' && shown.includes('\r\n'),
  };
  return { ...field, entry: { text: textOf(field, shown), isNull: field.nullable && shown === null } };
}

// Returns what the control shows: a boolean for a switch, otherwise a string.
function textOf({ kind, options }, value) {
  if (kind === 'switch') return value === true;
  if (value === undefined) return '';
  if (kind === 'choice') return String(options.findIndex((option) => sameJSON(option, value)));
  if (kind === 'json') return JSON.stringify(value);
  if (value === null) return '';
  return kind === 'number' ? JSON.stringify(value) : value.replaceAll('\r\n', '\n');
}

/** defaultsOf returns the value that an empty form starts with. */
export function defaultsOf(schema) {
  const properties = Object.entries(schema?.properties ?? {});
  if (!properties.length) return schema?.default;
  const defaultOf = (s) => (s.default === undefined && usualKind(s) === 'switch' ? false : s.default);
  const defaults = properties.map(([name, s]) => [name, defaultOf(s)]);
  return Object.fromEntries(defaults.filter(([, value]) => value !== undefined));
}

/**
 * formOf returns {fields, original, single} for editing a value. An object with
 * known properties gets a field for each member, including members that the schema
 * doesn't mention. Any other value gets a single JSON field with the given label.
 * Each field has an entry {text, isNull}, which is the initial state of its controls.
 */
export function formOf(schema, original = defaultsOf(schema), label = 'Value') {
  const properties = schema?.properties ?? {};
  if (!Object.keys(properties).length || !isObject(original))
    return { fields: [fieldOf(label, {}, original, false)], original, single: true };

  const names = new Set([...Object.keys(properties), ...Object.keys(original)]);
  const fields = [...names].map((name) => {
    const property = member(properties, name);
    const required = Boolean(schema.required?.includes(name));
    return fieldOf(name, isObject(property) ? property : {}, member(original, name), required);
  });
  return { fields, original, single: false };
}

/**
 * valueOf returns the value of a form whose controls hold entries, one for each
 * field. If nothing was edited, this is form.original itself. Times without an
 * offset are read in zone. It throws an error that names an invalid field.
 */
export function valueOf({ fields, original, single }, entries, zone) {
  // Without rawJSON, the browser may have rounded a number while it loaded the value.
  if (!JSON.rawJSON && original !== undefined) exactly(JSON.stringify(original));

  const changes = fields.flatMap((field, i) => {
    const edited = entries[i].text !== field.entry.text || entries[i].isNull !== field.entry.isNull;
    return edited ? [[field.name, readField(field, entries[i], zone)]] : [];
  });
  if (!changes.length) return original;
  if (single) return changes[0][1];
  const members = new Map([...Object.entries(original), ...changes]);
  return Object.fromEntries([...members].filter(([, value]) => value !== undefined));
}

// An emptied text field is an empty string. Any other empty field is left out.
function readField(field, { text, isNull }, zone) {
  if (isNull) return null;
  if (field.kind === 'switch') return text;
  if (field.seconds && NUMBER.test(text)) return readNumber(field, text);
  if (field.kind === 'text') return field.crlf ? text.replaceAll('\n', '\r\n') : text;
  if (!text.trim()) {
    if (field.required) throw new Error(`${field.label} is required.`);
    return undefined;
  }
  if (field.kind === 'choice') return field.options[text];
  if (field.kind === 'number') return readNumber(field, text.trim());
  if (field.kind === 'time') return readTime(text.trim(), zone);
  return field.kind === 'date' ? text : readJSON(field, text);
}

// Unlike JSON, a field accepts 007 and .5.
function readNumber(field, text) {
  if (!NUMBER.test(text)) throw new Error(`${field.label} must be a number, such as 12 or 0.5.`);
  const digits = text.replace(/^(-?)0*(?=\d)/, '$1').replace(/^(-?)\./, (_, sign) => `${sign}0.`);
  return readJSON(field, digits);
}

function readJSON(field, text) {
  try {
    return exactly(text);
  } catch (fault) {
    if (fault instanceof RangeError) throw fault;
    const example = 'Put text in double quotes, as in "tea", ["tea", "cake"] or {"tea": 4}.';
    throw new Error(`${field.label} is not valid JSON: ${fault.message}. ${example}`, { cause: fault });
  }
}
