// Creates forms from a JSON Schema. The properties of an object become fields.
// A value without a suitable kind of field is edited as JSON.
import { exactly } from './exact.js';

const pick = (s) =>
  s.format === 'decimal' || s.format === 'timedelta' ? 'string' : [s.type].flat().find((t) => t && t !== 'null');

/**
 * fieldsOf returns the fields of a schema, or undefined if it is not an object
 * with known properties.
 */
export function fieldsOf(schema) {
  const members = Object.entries(schema?.properties ?? {});
  if (!members.length) return undefined;
  return members.map(([name, s]) => {
    // A checkbox would turn null into false.
    const options = s.enum ?? (pick(s) === 'boolean' && s.default === null ? [null, true, false] : undefined);
    const kind = options
      ? 'choice'
      : ({ integer: 'number', number: 'number', boolean: 'switch', string: 'text' }[pick(s)] ?? 'json');
    return {
      name,
      kind,
      label: s.title ?? name,
      about: s.description ?? '',
      required: Boolean(schema.required?.includes(name)) && !('default' in s),
      options,
      seconds: s.format === 'timedelta',
      long: s.format === 'textarea' || s.maxLength > 200,
      input: { date: 'date', email: 'email', uri: 'url', time: 'time', password: 'password' }[s.format] ?? 'text',
      limits: {
        min: s.minimum?.rawJSON ?? s.minimum,
        max: s.maximum?.rawJSON ?? s.maximum,
        minlength: s.minLength,
        maxlength: s.maxLength,
        pattern: s.pattern && `.*(?:${s.pattern}).*`,
      },
      step: pick(s) === 'integer' ? 1 : 'any',
      text: textOf(s.default, kind, options),
    };
  });
}

/**
 * textOf returns the text of a field for a value.
 * @returns {any} a boolean for a switch, otherwise a string
 */
export function textOf(value, kind, options) {
  if (value === undefined) return kind === 'switch' ? false : '';
  if (kind === 'switch') return Boolean(value);
  if (kind === 'choice') return String(options.findIndex((o) => JSON.stringify(o) === JSON.stringify(value)));
  return kind === 'json' ? JSON.stringify(value) : String(value?.rawJSON ?? value ?? '');
}

/**
 * valueOf returns the value of a field, or undefined for an empty field. It
 * throws an error for invalid JSON.
 */
export function valueOf(field, text) {
  if (field.kind === 'switch') return text;
  if (text === '' || text === null || text === undefined) return undefined;
  if (field.kind === 'choice') return field.options[text];
  // Unlike JSON, a field accepts 007 and .5.
  if (field.kind === 'number' || (field.seconds && /^[\d.]+$/.test(text)))
    return json(
      field.label,
      text.replace(/^(-?)0*(?=\d)/, '$1').replace(/^(-?)\./, (_, sign) => `${sign}0.`),
    );
  return field.kind === 'json' ? json(field.label, text) : text;
}

export function json(label, text) {
  try {
    return exactly(text);
  } catch (fault) {
    if (fault instanceof RangeError) throw fault;
    throw new Error(`${label} is not valid JSON: ${fault.message}`, { cause: fault });
  }
}
