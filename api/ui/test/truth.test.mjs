// Compares what the views state with what has happened on a real node. The
// schedule is in Berlin, and the browser is in Los Angeles, a day behind.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { accessible, live, open, shoot } from './browser.mjs';
import { startNode, until } from './node.mjs';
import { pushPython } from './week.mjs';

describe('After a backfill with failed items', () => {
  let node;
  let page;
  let runs; // of 1, 2 and 3 January
  const go = (path) => page.goto(`${node.origin}/#/${path}`);
  const see = (role, name) => page.getByRole(role, { name }).first().waitFor();
  const panel = () => page.getByRole('complementary');
  const retry = (run) => node.api('POST', `runs/${run.id}/clear`, { failed_only: true });
  async function start(name, tasks, query = '') {
    await node.api('PUT', `workflows/${name}`, { tasks });
    return node.api('POST', `workflows/${name}/runs${query}`, {});
  }

  before(async () => {
    node = await startNode();
    await pushPython(node, 'rent');
    const { id } = await node.api('POST', 'workflows/nightly/backfill', { start: '2026-01-01', end: '2026-01-03' });
    await until(
      'the backfill fails',
      async () => (await node.api('GET', `backfills/${id}`)).state === 'failed',
      120_000,
    );
    runs = (await node.api('GET', 'runs?workflow=nightly')).items.sort((a, b) =>
      a.logical_date.localeCompare(b.logical_date),
    );
    ({ page } = await open(node.origin, { width: 1440, height: 900, timezoneId: 'America/Los_Angeles' }));
  });
  after(() => node?.stop());

  test('runs have the days of their schedule', async () => {
    await page
      .getByText(/most recently in nightly of \w+ [123] Jan, 00:30 CET/)
      .first()
      .waitFor();
    await go('workflows/nightly');
    await see('gridcell', 'charge: Failed');
    assert.deepEqual(await page.locator('[role=columnheader] a > span:first-of-type').allTextContents(), [
      '1',
      '2',
      '3',
    ]);
    await go('workflows/nightly?as=month');
    await see('region', 'January 2026');
    assert.deepEqual(await page.locator('a.day b').allTextContents(), ['1', '2', '3']);
    await go('runs');
    await see('cell', 'Sat 3 Jan, 00:30 CET');
    await go('workflows/nightly?view=schedule');
    await see('link', 'Thu 1 Jan – Sat 3 Jan');
    await page.getByRole('button', { name: 'Backfill past dates' }).click();
    await page.getByRole('dialog').getByLabel('From').fill('2023-01-01');
    await page.getByRole('dialog').getByLabel('To', { exact: true }).fill('2026-01-03');
    await see('button', 'Start 1,096 runs'); // the preview lists only 1,000
    await page.getByText(/^Sun 1 Jan, 00:30 · /).waitFor();
    await page.keyboard.press('Escape');
  });

  test('a failed map is one bar that counts its failed items', async () => {
    await go(`runs/${runs[0].id}`);
    const row = page.getByRole('link', { name: /^charge Failed.* 2 of 3 failed/ });
    await row.waitFor();
    const bar = await row.locator('.run').boundingBox();
    assert.ok(bar.width >= 8 && bar.height >= 12, JSON.stringify(bar));
  });

  test('a repaired item offers no retry, and leads to its step', async () => {
    const { items } = await node.api('GET', `runs/${runs[2].id}/tasks/charge`);
    await pushPython(node, 'rent', 'PRICES.update(harp=20, piano=30)\n');
    await go(`tasks/${items.first[0].task.id}`);
    await panel().getByRole('button', { name: 'Retry' }).waitFor();
    await live(page);
    await retry(runs[2]);
    await panel().getByText('Replaced by').waitFor();
    assert.equal(await panel().getByRole('button', { name: 'Retry' }).count(), 0);
    await shoot(page, 'truth-item');
    await panel()
      .getByRole('link', { name: /^step charge of run/ })
      .click();
    await panel().getByText('3 of 3 succeeded').waitFor();
  });

  test('the number of each state is that of its rows', async () => {
    await start('late', { ask: { approve: { subject: 'Now?', timeout: '1s' } } }, '?wait=1m');
    for (const [state, name, n] of [
      ['failure', 'Failed', 7],
      ['success', 'Succeeded', 8],
      ['pending,retry,deferred', 'Waiting', 1],
    ]) {
      await go(`tasks?state=${state}`);
      await see('link', new RegExp(`^${name} ${n}$`));
      await page.locator(`[role=grid][aria-rowcount="${n}"]`).waitFor();
    }
    await go('home');
    await see('link', 'nightly · Sat 3 Jan, 00:30 CET');
    await page.getByRole('link', { name: '5 failures', exact: true }).click();
    await page.locator('[role=grid][aria-rowcount="5"]').waitFor();
  });

  test('all views of a run say that it was rejected and retried', async () => {
    await go(`runs/${runs[2].id}`);
    await page.getByRole('button', { name: 'Reject' }).click();
    await see('heading', /^Finished in .*, rejected in approve$/);
    await page.getByRole('navigation', { name: 'Path' }).getByText('retried').waitFor();
    await page
      .getByRole('link', { name: /^charge/ })
      .getByTitle(/^Earlier attempt: Failed/)
      .waitFor();
    await page.getByRole('link', { name: /^approve Rejected/ }).click();
    await panel().getByText('Rejected', { exact: true }).waitFor();
    await shoot(page, 'truth-rejected');
    await accessible(page, 'a rejected run');
    await go(`runs/${runs[2].id}?view=table`);
    await see('row', /^approve Rejected/);
    await go(`runs/${runs[2].id}?view=graph`);
    await page.getByRole('region', { name: 'Graph' }).getByRole('link', { name: 'approve Rejected' }).waitFor();
    await retry(runs[1]);
    await go(`runs/${runs[1].id}`);
    await page.getByRole('button', { name: 'Approve' }).click();
    await see('heading', /^Succeeded in/);
    await go('workflows/nightly');
    await see('gridcell', 'approve: Rejected');
    await see('gridcell', 'approve: Approved');
    await shoot(page, 'truth-grid');
  });

  test('the header of a workflow has the last run, not the last date', async () => {
    await go('workflows/nightly');
    await see('link', /^Last run: Succeeded/);
    await node.api('POST', `runs/${runs[0].id}/clear`, { failed_only: true, version: 1 });
    await see('link', /^Last run: Failed/);
  });

  test('a rejection that skips its step is one, too', async () => {
    const later = { task: 'rent.send', after: ['ask'] };
    const { id } = await start('form', {
      ask: { approve: { subject: 'How many?', form: { type: 'object', properties: { n: { type: 'integer' } } } } },
      a: later,
      b: later,
    });
    await go(`runs/${id}`);
    await page.getByRole('button', { name: 'Reject' }).click();
    await see('heading', /rejected in ask$/);

    await go('runs');
    await see('row', /^form .*Rejected .*Rejected in ask/);
    await go('workflows/form');
    await see('link', /^Last run: Rejected/);
    const tab = (name) => page.getByRole('main').getByRole('link', { name, exact: true }).click();
    await tab('Definition');
    await tab('Runs');
    await see('gridcell', 'ask: Rejected');
    await tab('Definition');
    await page.reload();
    await see('link', /^Last run: Rejected/);
  });

  for (const [name, place, tab, role, end] of [
    ['workflow', () => 'workflows/live-workflow', 'Definition', 'link', /^Last run: Succeeded/],
    ['run', (id) => `runs/${id}`, 'Table', 'heading', /^Succeeded in/],
  ]) {
    test(`the page of a ${name} follows changes after a click on a tab`, async () => {
      const { id } = await start(`live-${name}`, { go: { signal: { name: 'go' } } });
      await go(place(id));
      await page.getByText(/^1 running$|^Running for/).waitFor();
      await page.getByRole('main').getByRole('link', { name: tab, exact: true }).click();
      await page.locator('main [aria-current]', { hasText: tab }).waitFor();
      await node.api('POST', `runs/${id}/signals/go`, {});
      await see(role, end);
    });
  }

  test('a failed item of a cancelled run is no longer open after a retry', async () => {
    await pushPython(node, 'rent', '@task\ndef tune(n: int):\n    import time\n    time.sleep(600 / n)\n');
    const run = await start('tuning', { all: { map: { over: [0, 1], do: { task: 'rent.tune', args: ['${item}'] } } } });
    await go('home');
    await see('link', /^ZeroDivisionError/);
    await node.api('POST', `runs/${run.id}/cancel`, {});
    await node.api('GET', `runs/${run.id}?wait=1m`);
    await pushPython(node, 'rent', '@task\ndef tune(n: int): pass\n');
    await retry(run);
    await page.getByText('ZeroDivisionError').waitFor({ state: 'detached' });
    const [item] = (await node.api('GET', 'tasks?state=failure&task=rent.tune')).items;
    assert.equal(item.retried_as, (await node.api('GET', `runs/${run.id}/tasks/all`)).task_id);
  });

  test('a marked step and a paused workflow say so', async () => {
    await node.api('POST', `runs/${runs[1].id}/tasks/instruments/mark`, { state: 'success' });
    await go(`runs/${runs[1].id}?node=instruments`);
    await panel().getByText('without running').waitFor();
    await node.api('POST', 'workflows/late/pause', {});
    await go(`runs/${(await node.api('POST', 'workflows/late/runs', {})).id}`);
    await page.getByText('It will start when the workflow is resumed.').waitFor();
  });

  test('a browser finds a run without the #, and other clients get a 404', async () => {
    const url = `${node.origin}/runs/${runs[0].id}?view=table`;
    await page.goto(url);
    await see('row', /^charge.* Failed/);
    assert.equal((await fetch(url)).status, 404);
    assert.equal((await page.goto(`${node.origin}/v1/nothing`)).status(), 404);
  });
});
