// Tests of the page of a run.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { open, tour } from './browser.mjs';
import { startFixture } from './fixture.mjs';
import { until } from './node.mjs';

describe('A run', () => {
  let fixture;
  let view;
  let failed;
  let asks;
  const node = () => view.page.getByRole('complementary', { name: 'Step' });
  const timeline = () => view.page.getByRole('region', { name: 'Timeline' });
  before(async () => {
    fixture = await startFixture();
    const first = async (workflow) =>
      (await (await fetch(`${fixture.origin}/v1/runs?workflow=${workflow}&limit=1`)).json()).items[0].id;
    [failed, asks] = [await first('nightly-warehouse'), await first('refunds')];
    view = await open(fixture.origin, { path: `#/runs/${failed}`, width: 1440, height: 900 });
  });
  after(() => fixture.close());

  test('looks right in each mode', () =>
    tour(fixture.origin, {
      runs: ['#/runs', (page) => page.getByRole('link', { name: 'nightly-warehouse' }).first().waitFor()],
      run: [
        `#/runs/${failed}`,
        (page) => page.getByRole('link', { name: /^load Succeeded, on the critical path/ }).waitFor(),
      ],
      'run-node': [
        `#/runs/${failed}?node=check`,
        (page) => page.getByRole('complementary').getByText('QualityError').first().waitFor(),
      ],
      'run-graph': [
        `#/runs/${failed}?view=graph`,
        (page) => page.getByRole('link', { name: /^check .*Failed/ }).waitFor(),
      ],
      'run-table': [`#/runs/${failed}?view=table`, (page) => page.getByRole('table').getByText('217 rows').waitFor()],
      'run-details': [`#/runs/${failed}?view=details`, (page) => page.getByText('Data interval').waitFor()],
      'run-asks': [`#/runs/${asks}`, (page) => page.getByRole('form', { name: /Refund/ }).waitFor()],
    }));

  test('is in the list of all runs, but the runs that its tasks have started are not', async () => {
    const { page } = view;
    await page.goto(`${fixture.origin}/#/runs`);
    await page.getByRole('link', { name: 'nightly-warehouse' }).first().waitFor();
    assert.equal(await page.getByRole('link', { name: 'warehouse.load' }).count(), 0);
    await page.getByLabel('Include child runs').check();
    await page.getByRole('link', { name: 'warehouse.load' }).first().waitFor();
    await page.goto(`${fixture.origin}/#/runs/${failed}`);
  });

  test('says first how it went, and shows the node that failed', async () => {
    const { page } = view;
    await page.getByRole('heading', { name: 'Failed after 3.7 s in check' }).waitFor();
    await page.getByText('QualityError: 217 rows of orders have no total.').waitFor();
    await timeline().getByText('×3').waitFor();
    await timeline()
      .getByRole('link', { name: /^check Failed/ })
      .click();
    await node().getByText('QualityError').first().waitFor();
    await page.getByRole('link', { name: 'Table' }).click();
    await page.getByRole('row').filter({ hasText: 'warehouse.quality' }).and(page.locator('[aria-current]')).waitFor();
    await page.getByRole('link', { name: 'Timeline' }).click();
  });

  test('retries its failed nodes after a preview', async () => {
    const { page } = view;
    await page.getByRole('button', { name: 'Retry failed' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('last_day').waitFor();
    await dialog.getByText(/windrow run retry \w+/).waitFor();
    await dialog.getByRole('button', { name: 'Retry' }).click();
    await page.getByText('Retried 5 steps').waitFor();
    assert.deepEqual(fixture.lastChange().body, { failed_only: true });
  });

  test('runs one node again, with or without those after it', async () => {
    const { page } = view;
    await node().getByRole('button', { name: 'Retry' }).click();
    const dialog = page.getByRole('dialog', { name: 'Run check again' });
    await dialog.getByText('5 steps will run again').waitFor();
    await dialog.getByLabel('Include downstream steps').uncheck();
    await dialog.getByText('1 step will run again').waitFor();
    await dialog.getByRole('button', { name: 'Run again' }).click();
    await page.getByRole('status').getByText('1 step will run again', { exact: true }).waitFor();
    await node().getByRole('button', { name: 'Actions for the step' }).click();
    await page.getByRole('menuitem', { name: 'Mark as succeeded' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Mark' }).click();
    await until('the request', () => fixture.lastChange().path.endsWith('/tasks/check/mark'));
  });

  test('runs again with other parameters', async () => {
    const { page } = view;
    await page.getByRole('button', { name: 'Run again with changes' }).click();
    const dialog = page.getByRole('dialog', { name: 'Run nightly-warehouse again' });
    assert.equal(await dialog.getByLabel('region').inputValue(), '0');
    await dialog.getByLabel('full').check();
    await dialog.getByRole('button', { name: 'Run', exact: true }).click();
    await page.getByText('Started nightly-warehouse').waitFor();
    const { body } = fixture.lastChange();
    assert.deepEqual([body.again, body.params.full], [failed, true]);
  });

  test('asks its question with two buttons, and is cancelled after one', async () => {
    const { page } = view;
    await page.goto(`${fixture.origin}/#/runs/${asks}`);
    await page.getByText('Waiting for approval in approve').waitFor();
    await page
      .getByRole('form', { name: /Refund/ })
      .getByRole('button', { name: 'Reject' })
      .click();
    await page.getByText(/^Rejected: Refund/).waitFor();
    assert.deepEqual(fixture.lastChange().query, { approved: 'false' });
    await page.getByRole('button', { name: 'Cancel', exact: true }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Cancel the run' }).click();
    await page.getByRole('heading', { name: /^Cancelled after/ }).waitFor();
    assert.deepEqual(view.faults, []);
  });
});

test('a result shows all digits of a long number', async (t) => {
  const at = new Date().toISOString();
  // The text itself, since JavaScript would round the number.
  const run = `{"id":"r1","kind":"task","state":"success","created_at":"${at}","finished_at":"${at}","task_count":1,"unfinished_nodes":0,"tasks":{},"result":12345678901234567}`;
  const fixture = await startFixture({ 'GET runs/:id': run });
  t.after(fixture.close);
  const { page, close } = await open(fixture.origin, { path: '#/runs/r1?view=details' });
  t.after(close);
  await page.getByText('12345678901234567', { exact: true }).waitFor();
});

test('an unfinished run shows the versions of its code', async (t) => {
  const run = {
    id: 'r1',
    kind: 'task',
    state: 'running',
    created_at: new Date(),
    task_count: 1,
    unfinished_nodes: 1,
    tasks: {},
    modules: ['mail@1', 'shop@3'],
  };
  const fixture = await startFixture({ 'GET runs/:id': JSON.stringify(run) });
  t.after(fixture.close);
  const { page, close } = await open(fixture.origin, { path: '#/runs/r1?view=details' });
  t.after(close);
  await page.getByText('mail@1, shop@3').waitFor();
});
