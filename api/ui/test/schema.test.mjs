// Tests of the values of forms, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fieldsOf, valueOf } from '../src/base/schema.js';
import { paramsOf } from '../src/code/params.js';

const sent = (schema, text) => JSON.stringify(valueOf(fieldsOf({ properties: { x: schema } })[0], text));

test('a form sends what was typed', () => {
  assert.equal(sent({ type: ['number', 'string'], format: 'decimal' }, '0.10'), '"0.10"');
  assert.equal(sent({ type: ['number', 'string'], format: 'timedelta' }, '90s'), '"90s"');
  assert.equal(sent({ type: ['number', 'string'], format: 'timedelta' }, '90'), '90');
  assert.equal(sent({ type: 'number' }, '-.5'), '-0.5');
  assert.equal(sent({ type: 'integer' }, '007'), '7');
  assert.equal(sent({ type: 'integer' }, '0'), '0');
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
