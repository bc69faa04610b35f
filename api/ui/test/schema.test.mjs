// Tests of the values of forms, without a browser.
import assert from 'node:assert/strict';

import { test } from 'node:test';

import { formOf, valueOf } from '../src/base/schema.js';
import { readTime, wallClock } from '../src/base/zones.js';
import { paramsOf } from '../src/modules/params.js';
import { definitionOf, textsOf } from '../src/schedules/clock.js';
import { settingsOf, valuesOf } from '../src/settings/connections.js';
import { submit } from './values.mjs';

const sent = (schema, text) => JSON.stringify(submit(formOf({ properties: { x: schema } }), { x: text }).x);

test('an emptied string is empty, and null has its own control', () => {
  const form = formOf({ properties: { x: { type: ['string', 'null'], default: 'test_' } } });
  assert.deepEqual(submit(form, { x: '' }), { x: '' });
  assert.deepEqual(valueOf(form, [{ text: 'test_', isNull: true }]), { x: null });
});

test('a typed time is read in the zone', () => {
  const time = { type: 'string', format: 'iso-date-time' };
  assert.equal(sent(time, '2027-01-31 09:00'), '"2027-01-31T09:00:00-08:00"');
  assert.equal(sent(time, '2027-07-31T09:00:01.123456'), '"2027-07-31T09:00:01.123456-07:00"');
  assert.equal(sent(time, '2027-01-31T09:00:00Z'), '"2027-01-31T09:00:00Z"');
  assert.throws(() => sent(time, '2027-03-14 02:30'), /does not exist/);
  assert.throws(() => sent(time, '2027-11-07 01:30'), /occurs twice/);
  assert.throws(() => sent(time, '2027-02-30'), /does not exist/);
  assert.throws(() => sent(time, 'tomorrow'), /is not a time/);
  assert.equal(readTime('2027-01-31', 'UTC'), '2027-01-31T00:00:00+00:00');
  assert.equal(wallClock(Date.UTC(2027, 0, 1), 'Asia/Kolkata'), '2027-01-01T05:30');
});

test('an update keeps the settings that have no field', () => {
  const schedule = { every: 90, jitter: 5, catchup: true };
  assert.deepEqual(definitionOf({ ...textsOf(schedule), overlap: 'skip' }), { ...schedule, overlap: 'skip' });

  const settings = {
    type: 'http',
    base_url: 'https://a.example',
    host: 'a.example',
    headers: { Key: '***' },
    extra: { tls: 'verify', own: '' },
  };
  const old = { name: 'api', version: 3, password: '***', ...settings };
  assert.deepEqual(settingsOf('http', { ...valuesOf(old), password: ' new ' }, old), {
    ...settings,
    password: ' new ',
  });
  assert.deepEqual(settingsOf('http', { ...valuesOf(old), headers: undefined }, old).headers, {});
});

test('a form sends what was typed', () => {
  assert.equal(sent({ type: ['number', 'string'], format: 'decimal' }, '0.10'), '"0.10"');
  assert.equal(sent({ type: ['number', 'string'], format: 'timedelta' }, '90s'), '"90s"');
  assert.equal(sent({ type: ['number', 'string'], format: 'timedelta' }, '90'), '90');
  assert.equal(sent({ type: 'number' }, '-.5'), '-0.5');
  assert.equal(sent({ type: 'integer' }, '007'), '7');
  assert.equal(sent({ type: 'integer' }, '0'), '0');
  assert.throws(() => sent({ type: 'number' }, '1,5'), /must be a number/);
  assert.throws(() => sent({ type: 'array' }, 'tea'), /not valid JSON.*\["tea", "cake"\]/);
});

test('a form never rounds a number', () => {
  for (const [type, text] of [
    ['integer', '9007199254740993'],
    ['array', '[0.12345678901234567891]'],
  ]) {
    if (JSON.rawJSON) assert.equal(sent({ type }, text), text);
    else assert.throws(() => sent({ type }, text), /would round/);
  }
});

test('a parameter has the name of its class', () => {
  const order = { $ref: '#/$defs/Order' };
  assert.deepEqual(
    paramsOf({ properties: { a: order, b: { anyOf: [order, { type: 'null' }] } } }).map((p) => p.type),
    ['Order', 'Order'],
  );
});
