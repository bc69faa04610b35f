import assert from 'node:assert/strict';
import { test } from 'node:test';
import { place } from '../src/home/place.js';

test('the date of one failure is only an example for several', () => {
  const f = { task: 'bikes.charge', workflow: 'nightly', node: 'charge', logical_date: '25 Dec' };
  assert.equal(place({ ...f, count: 1 }, String), ' in nightly of 25 Dec, step charge');
  assert.equal(place({ ...f, count: 4 }, String), ', most recently in nightly of 25 Dec, step charge');
});
