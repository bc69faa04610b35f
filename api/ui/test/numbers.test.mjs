// Numbers keep their digits, and a part of a list is never shown as the whole.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { rate, span } from '../src/base/format.js';

import { live, open } from './browser.mjs';
import { startNode, until } from './node.mjs';

test('rounding keeps the size of a number', () =>
  assert.deepEqual([rate(0.025), span(71 * 3_600_000)], ['0.025', '2 d 23 h']));

describe('On a node', () => {
  const NUMBERS = '[1.10,2.0,9007199254740993,0.12345678901234567891]';
  let node;
  let page;
  const go = (path) => page.goto(`${node.origin}/#/${path}`);
  const click = (name, within = page) => within.getByRole('button', { name, exact: true }).click();
  const text = async (path) => (await fetch(`${node.origin}/v1/${path}`)).text();
  before(async () => {
    node = await startNode();
    await node.push('echo');
    await node.push('fail');
    ({ page } = await open(node.origin));
  });
  after(() => node?.stop());

  test('a result has all its digits', async () => {
    const { id } = await node.api('POST', 'tasks?wait=1m', `{"task":"echo.main","input":${NUMBERS}}`);
    await go(`tasks/${id}`);
    const result = page.getByRole('group', { name: 'Result, as JSON' });
    await result.waitFor();
    assert.equal(`[${await result.locator('.number').allTextContents()}]`, NUMBERS);
  });

  test('saving a variable keeps its value, and a new one replaces none', async () => {
    for (const [key, value] of Object.entries({ numbers: NUMBERS, zip: '"10115"' }))
      await node.api('PUT', `variables/${key}`, `{"value":${value}}`);
    await go('settings/variables');
    for (const [key, value] of Object.entries({ numbers: NUMBERS, zip: '"10115"' })) {
      await click(`Actions for ${key}`);
      await page.getByRole('menuitem', { name: 'Edit' }).click();
      await click('Save');
      await page.getByText(`Saved ${key}`).waitFor();
      assert.ok((await text(`variables/${key}`)).includes(`"value":${value}`));
    }
    await click('New variable');
    await page.getByRole('dialog').getByLabel('Key').fill('zip');
    await page.getByRole('dialog').getByLabel('Value').fill('1');
    await click('Save');
    await page.getByText('zip already exists').waitFor();
    await click('Cancel');
  });

  test('a form does not overwrite a change that was made while it was open', async () => {
    for (const [tab, path, body] of [
      ['variables', 'variables/shared', (value) => ({ value })],
      ['routes', 'routes', (queue) => ({ routes: [{ match: 'shared', queue }] })],
    ]) {
      await node.api('PUT', path, body('first'));
      await go(`settings/${tab}`);
      await page.reload();
      await click('Actions for shared');
      await page.getByRole('menuitem', { name: 'Edit' }).click();
      await node.api('PUT', path, body('rival'));
      await click('Save');
      await page.getByText('is no longer the newest').waitFor();
      assert.match(await text(path), /rival/);
      await click('Cancel');
    }
  });

  test('an approval sends its default unchanged', async () => {
    const form = '{"type":"object","properties":{"id":{"type":"integer","minimum":0.0,"default":9007199254740993}}}';
    await node.api('PUT', 'workflows/pay', `{"tasks":{"result":{"approve":{"subject":"Pay?","form":${form}}}}}`);
    const { id } = await node.api('POST', 'workflows/pay/runs', {});
    await go('home');
    await click('Approve');
    await node.api('GET', `runs/${id}?wait=1m`);
    assert.match(await text(`runs/${id}/tasks/result`), /"id":9007199254740993/);
  });

  test('an empty list that fills has further pages, and each failure is retried once', async () => {
    const failed = () =>
      until('all have failed', () =>
        node.api('GET', 'overview').then((o) => !o.waiting && !o.running && o.ended.failure),
      );
    await go('tasks?task=fail');
    await page.getByText('No tasks match').waitFor();
    await live(page);
    await node.api('POST', 'tasks/batch', Array(1010).fill({ task: 'fail.main', retry: { max: 0 } }));
    await page.getByText('100 tasks and more').waitFor({ state: 'attached' });
    await failed();
    await page.route('**/tasks/retry', async (route) => {
      const response = await route.fetch();
      await failed();
      await route.fulfill({ response });
    });
    await go('tasks?task=fail&state=failure');
    await click('Retry all');
    await click('Retry', page.getByRole('dialog'));
    await page.getByText('Retried 1,010 tasks').waitFor();
    assert.equal(await failed(), 2020);
  });
});
