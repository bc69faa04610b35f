// Tests of workflows, runs, schedules and modules with a real node.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { live, open, shoot } from './browser.mjs';
import { startNode, until } from './node.mjs';

const sales = {
  description: 'Load the sales of a day',
  schedule: { cron: '0 3 * * *' },
  params: {
    type: 'object',
    properties: { region: { enum: ['eu', 'us'], default: 'eu' }, limit: { type: 'integer', default: 10 } },
  },
  tasks: {
    extract: { task: 'echo.main', input: '${params}' },
    each: { map: { over: ['a', 'b', 'c'], do: { task: 'echo.main', input: '${item}' } }, after: ['extract'] },
    check: { task: 'fail.main', input: 3, after: ['each'] },
    report: { task: 'echo.main', input: '${tasks.check.result}' },
    publish: { approve: { subject: 'Publish it?' }, after: ['each'] },
  },
};

describe('with a real node', () => {
  let node;
  let view;
  before(async () => {
    node = await startNode();
    for (const guest of ['echo', 'fail']) await node.push(guest);
    await node.api('PUT', 'workflows/sales', sales);
    view = await open(node.origin, { path: '#/workflows', width: 1440, height: 900 });
    await live(view.page);
  });
  after(() => node?.stop());

  test('a workflow runs with parameters, fails, asks and is retried', async () => {
    const { page } = view;
    await page.getByRole('button', { name: 'Run sales' }).click();
    const dialog = page.getByRole('dialog', { name: 'Run sales' });
    await dialog.getByLabel('region').selectOption('us');
    await dialog.getByRole('button', { name: 'Run', exact: true }).click();
    await page.getByText('Publish it?').waitFor();
    const run = page.url().match(/runs\/([^?]+)/)[1];
    assert.deepEqual((await node.api('GET', `runs/${run}`)).params, { region: 'us', limit: 10 });
    await page.getByRole('region', { name: 'Timeline' }).getByText('×3').waitFor();
    await shoot(page, 'node-run');
    await page.getByRole('button', { name: 'Approve' }).click();
    await page.getByRole('heading', { name: /^Failed after .* in check$/ }).waitFor();
    await page.getByRole('link', { name: /^check Failed/ }).click();
    await page.getByRole('complementary', { name: 'Step' }).getByText('exit_code').first().waitFor();
    await page.getByRole('button', { name: 'Retry failed' }).click();
    await page.getByRole('dialog').getByText('report').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).click();
    await page.getByText('Retried 2 steps').waitFor();
    await until('it has failed again', async () => (await node.api('GET', `runs/${run}?wait=10s`)).state === 'failed');
    await page.getByRole('complementary', { name: 'Step' }).getByText('Earlier').waitFor();
  });

  test('its schedule and a backfill show their dates first', async () => {
    const { page } = view;
    await page.goto(`${node.origin}/#/workflows/sales?view=schedule`);
    await page.getByRole('region', { name: 'Upcoming runs' }).getByRole('listitem').nth(4).waitFor();
    await page.getByRole('button', { name: 'Weekdays at 09:00' }).click();
    await until('other times', async () =>
      /, 09:00/.test(await page.getByRole('region', { name: 'Upcoming runs' }).textContent()),
    );
    await page.getByRole('button', { name: 'Save schedule' }).click();
    await page.getByText('Saved the schedule as version 2 of sales').waitFor();
    await page.getByRole('button', { name: 'Backfill past dates' }).click();
    const dialog = page.getByRole('dialog', { name: 'Backfill sales' });
    await dialog.getByText('5 runs', { exact: true }).waitFor(); // a week has five weekdays
  });

  test('a module is uploaded, and its task runs', async () => {
    const { page } = view;
    await page.goto(`${node.origin}/#/modules`);
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Upload' }).click();
    const dialog = page.getByRole('dialog', { name: 'Upload a module' });
    await dialog
      .getByLabel('File')
      .setInputFiles(join(fileURLToPath(new URL('../../..', import.meta.url)), 'test/guests/wasm/noop.wasm'));
    await dialog.getByText('WebAssembly. This creates a new module.').waitFor();
    await dialog.getByRole('button', { name: 'Upload' }).click();
    await page.getByRole('button', { name: 'Run noop.main' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Run', exact: true }).click();
    await page.getByRole('complementary', { name: 'Task' }).getByText('Succeeded').first().waitFor();
    assert.deepEqual(view.faults, []);
  });
});
