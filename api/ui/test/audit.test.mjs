// Tests of the words of the audit log, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deed, recordsOf } from '../src/settings/audit.js';

test('an entry says in words what has changed', () => {
  for (const [request, want] of [
    ['POST /v1/queues/mail/pause', 'Pause queue mail'],
    ['PUT /v1/workflows/nightly', 'Save workflow nightly'],
    ['POST /v1/tasks/retry', 'Retry tasks'],
    ['POST /v1/tasks', 'Submit task'],
    ['POST /v1/tokens', 'Create token'],
    ['POST /v1/runs/01a286ab-5ccd-7a11-9c41-e07b00000000/tasks/check/clear', 'Clear run 9c41e07b, check'],
    ['DELETE /v1/state/customer%2F7', 'Delete state customer/7'],
    ['PUT /v1/queues/%ZZ', 'Save queue %ZZ'],
  ]) {
    const [method, path] = request.split(' ');
    assert.equal(deed({ method, path }), want);
  }
});

test('records keep their exact text, which their hashes cover', () => {
  const records = [
    String.raw`{"number":2,"hash":"ab","entry":{"path":"\u003cx","detail":"a,{\"number\":1"}}`,
    '{"number":1,"hash":"cd","entry":{}}',
  ];
  assert.deepEqual(recordsOf(`{"items":[${records}],"next_cursor":"MQ"}`), records);
  assert.deepEqual(recordsOf('{"items":[]}'), []);
});
