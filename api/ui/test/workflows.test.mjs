// Tests of Workflows.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { open, tour } from './browser.mjs';
import { startFixture } from './fixture.mjs';
import { until } from './node.mjs';

const entry = (page, name) =>
  page
    .getByRole('table')
    .getByRole('row')
    .filter({ has: page.getByRole('link', { name, exact: true }) });

describe('Workflows', () => {
  let fixture;
  let view;
  before(async () => {
    fixture = await startFixture();
    view = await open(fixture.origin, { path: '#/workflows', width: 1440, height: 900 });
    await entry(view.page, 'nightly-warehouse').waitFor();
  });
  after(() => fixture.close());

  test('look right in each mode', () => {
    const tab = (name) => `#/workflows/nightly-warehouse?view=${name}`;
    return tour(fixture.origin, {
      workflows: [
        '#/workflows',
        (page) => page.getByRole('img', { name: /Last runs of nightly-warehouse: 14 dates/ }).waitFor(),
      ],
      'workflow-runs': [
        '#/workflows/nightly-warehouse',
        (page) => page.getByRole('gridcell', { name: 'check: Failed' }).first().waitFor(),
      ],
      'workflow-month': [
        '#/workflows/nightly-warehouse?as=month',
        (page) =>
          page
            .getByRole('region', { name: /20\d\d/ })
            .first()
            .waitFor(),
      ],
      'workflow-graph': [tab('graph'), (page) => page.getByRole('link', { name: /^check .*Failed/ }).waitFor()],
      'workflow-trends': [tab('trends'), (page) => page.getByRole('img', { name: /^report: usually/ }).waitFor()],
      'workflow-definition': [tab('definition'), (page) => page.getByText('tasks.orders.retry.max').waitFor()],
      'workflow-schedule': [
        tab('schedule'),
        (page) => page.getByRole('region', { name: 'Upcoming runs' }).getByRole('listitem').first().waitFor(),
      ],
    });
  });

  test('say why the last run failed, and lead to it', async () => {
    const { page } = view;
    await entry(page, 'nightly-warehouse')
      .getByRole('link', { name: 'check: QualityError: 217 rows of orders have no total' })
      .click();
    await page.getByRole('heading', { name: 'Failed after 3.7 s in check' }).waitFor();
    await page.goBack();
    await entry(page, 'rates').locator('.recovered').waitFor(); // a later run has succeeded
  });

  test('start with a form of their parameters and the command that does the same', async () => {
    const { page } = view;
    await page.getByRole('button', { name: 'Run nightly-warehouse' }).click();
    const dialog = page.getByRole('dialog', { name: 'Run nightly-warehouse' });
    await dialog.getByLabel('region').selectOption('us');
    await dialog.getByText(/windrow workflow run nightly-warehouse --params '.*"region":"us"/).waitFor();
    await dialog.getByRole('button', { name: 'Run', exact: true }).click();
    await page.getByText('Started nightly-warehouse').waitFor();
    assert.equal(fixture.lastChange().body.params.region, 'us');
    await page.goto(`${fixture.origin}/#/workflows`);
  });

  test('pause, with an undo', async () => {
    const { page } = view;
    await page.getByRole('button', { name: 'Actions for rates' }).click();
    await page.getByRole('menuitem', { name: 'Pause' }).click();
    await entry(page, 'rates').getByText('Paused').waitFor();
    await page.getByRole('status').getByRole('button', { name: 'Undo' }).last().click();
    await entry(page, 'rates').getByText('Paused').waitFor({ state: 'detached' });
  });

  test('show the newest date on the right, and open its nodes with the keyboard', async () => {
    const { page } = view;
    await page.goto(`${fixture.origin}/#/workflows/nightly-warehouse`);
    const grid = page.getByRole('treegrid');
    await grid.getByRole('gridcell', { name: 'check: Failed' }).first().waitFor();
    const heads = await grid
      .getByRole('columnheader')
      .getByRole('link')
      .evaluateAll((all) => all.map((a) => a.href));
    const newest = (await (await fetch(`${fixture.origin}/v1/runs?workflow=nightly-warehouse&limit=1`)).json())
      .items[0];
    assert.ok(heads.at(-1).endsWith(newest.id));
    await grid.focus();
    for (const key of ['Home', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
    await page.getByRole('complementary', { name: 'Step' }).getByRole('heading', { name: 'customers' }).waitFor();
    assert.ok(page.url().includes(newest.id));
  });

  test('are backfilled after a look at the dates', async () => {
    const { page } = view;
    await page.goto(`${fixture.origin}/#/workflows/nightly-warehouse?view=schedule`);
    await page.getByRole('button', { name: 'Backfill past dates' }).click();
    const dialog = page.getByRole('dialog', { name: 'Backfill nightly-warehouse' });
    await dialog.getByLabel('From').fill('2026-12-01');
    await dialog.getByLabel('To', { exact: true }).fill('2026-12-03');
    await dialog.getByText('3 runs', { exact: true }).waitFor();
    await dialog
      .getByText('windrow backfill create nightly-warehouse --from 2026-12-01 --to 2026-12-03 --max-active-runs 3')
      .waitFor();
    await dialog.getByRole('button', { name: 'Start 3 runs' }).click();
    await page.getByText('Backfilling 3 dates').waitFor();
    assert.equal(fixture.lastChange().body.start, '2026-12-01');
  });

  test('change their schedule after a look at the next times', async () => {
    const { page } = view;
    await page.getByRole('button', { name: 'Weekdays at 09:00' }).click();
    await until('a preview', async () => fixture.calls.at(-1).body.cron === '0 9 * * mon-fri');
    await page.getByRole('button', { name: 'Save schedule' }).click();
    await page.getByText('Saved the schedule as version 4').waitFor();
    assert.deepEqual(fixture.lastChange().body.schedule, { cron: '0 9 * * mon-fri', timezone: 'Europe/Berlin' });
    assert.ok(fixture.lastChange().body.tasks.orders, 'the rest of the definition stays');
    assert.deepEqual(view.faults, []);
  });
});

test('a graph of 1,000 nodes is quick to look at', async (t) => {
  const tasks = Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [`n${i}`, { task: 'm.t' }]));
  // Each layer is half a row above the one before it.
  const upstream = Object.fromEntries(
    Array.from({ length: 950 }, (_, i) => [`n${i + 50}`, i % 50 ? [`n${i - 1}`, `n${i}`] : [`n${i}`]]),
  );
  const large = { name: 'large', version: 1, task_count: 1000, definition: { tasks }, upstream, versions: [1] };
  const at = new Date().toISOString();
  const ran = Object.fromEntries(
    Object.keys(tasks).map((n, i) => [
      n,
      {
        task_id: `t${i}`,
        task: 'm.t',
        state: i === 700 ? 'failure' : 'success',
        attempt: 1,
        started_at: at,
        finished_at: at,
      },
    ]),
  );
  const run = {
    id: 'r1',
    kind: 'workflow',
    workflow: 'large',
    version: 1,
    state: 'failed',
    created_at: at,
    started_at: at,
    finished_at: at,
    task_count: 1000,
    unfinished_nodes: 0,
  };
  const fixture = await startFixture({
    'GET runs/:id/workflow': large,
    'GET runs': { items: [run] },
    'GET runs/:id': ({ params }) =>
      params.id === 'r1'
        ? { ...run, tasks: ran, upstream }
        : { ...run, id: 'r2', state: 'success', tasks: { ...ran, n700: ran.n1 }, upstream },
  });
  t.after(() => fixture.close());
  const { page, faults, close } = await open(fixture.origin, {
    path: '#/runs/r1?view=graph',
    width: 1440,
    height: 900,
  });
  t.after(close);
  const graph = page.getByRole('region', { name: 'Graph' });
  await graph.getByRole('link', { name: /^n700 .*Failed/ }).waitFor(); // the failed node is in sight
  assert.ok((await graph.getByRole('link').count()) < 300, 'boxes out of sight exist');
  await page.getByRole('searchbox', { name: 'Find a step' }).fill('n42');
  await page.keyboard.press('Enter');
  await graph.getByRole('link', { name: /^n42 / }).waitFor();
  const moved = await graph.evaluate(async (g) => {
    const from = performance.now();
    for (let i = 0; i < 30; i++) {
      g.scrollLeft += 60;
      await new Promise((done) => requestAnimationFrame(done));
    }
    return (performance.now() - from) / 30;
  });
  t.diagnostic(`a step while scrolling: ${moved.toFixed(1)} ms`);
  await page.getByRole('button', { name: 'Fit' }).click();
  await until(
    'all nodes as a few shapes',
    async () => (await graph.locator('svg > path').count()) > 2 && (await graph.getByRole('link').count()) === 0,
  );
  await page.goto(`${fixture.origin}/#/runs/r2?view=graph`);
  await graph.getByRole('link', { name: /^n25 / }).waitFor();
  assert.ok(
    await graph.evaluate((g) =>
      document
        .elementFromPoint(g.getBoundingClientRect().x + 80, g.getBoundingClientRect().y + g.clientHeight / 2)
        ?.closest('a'),
    ),
    'the graph opens at an empty place',
  );
  assert.deepEqual(
    faults.filter((f) => !/404/.test(f)),
    [],
  );
});
