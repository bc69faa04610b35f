// Tests of Home and of the frame around all views.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { looks, open, withoutTimers } from './browser.mjs';
import { startFixture } from './fixture.mjs';
import { endpoints, stats } from './fixture/home.mjs';
import { until } from './node.mjs';

describe('Home', () => {
  let fixture;
  let view;
  before(async () => {
    fixture = await startFixture();
    view = await open(fixture.origin);
  });
  after(() => fixture.close());

  test('looks right in each mode', () =>
    looks(fixture.origin, '', 'home', async (page) => {
      await page.getByRole('heading', { name: '112 failures are open, for 4 reasons.' }).waitFor();
      await until('the charts', async () => (await page.locator('canvas').count()) === 4);
    }));

  test('says what is wrong and leads to it', async () => {
    const { page } = view;
    const failed = page.getByRole('region', { name: 'Open failures' });
    await failed.getByText('429 Too Many Requests').waitFor();
    assert.match(await page.getByRole('region', { name: 'Waiting' }).textContent(), /582.*rate limit of queue mail/);
    await failed.getByRole('link', { name: '96 failures of crm.sync_contact' }).click();
    await until('the tasks of this cause', async () => (await page.getByRole('grid').getByRole('row').count()) > 3);
    assert.match(page.url(), /cause=c1f0a0/);
    await page.goBack();
  });

  test('retries all tasks of a cause after a preview', async () => {
    const { page } = view;
    await page.getByRole('button', { name: 'Retry all 96 of crm.sync_contact' }).click();
    const dialog = page.getByRole('dialog', { name: 'Retry 96 tasks?' });
    await dialog.getByText('and 88 others').waitFor();
    assert.match(await dialog.textContent(), /windrow task retry --cause c1f0a0/);
    await dialog.getByRole('button', { name: 'Retry' }).click();
    await page.getByText('Retried 96 tasks').waitFor();
    assert.deepEqual(
      fixture.calls.map((c) => c.body),
      [{ cause: 'c1f0a0', dry_run: true }, { cause: 'c1f0a0' }],
    );
  });

  test('shows one time range everywhere', async () => {
    const { page } = view;
    await page.getByRole('button', { name: /^Time range/ }).click();
    await page.getByRole('button', { name: 'Last 7 days' }).click();
    await page.getByText('In the last 7 days').waitFor();
    await page.getByRole('link', { name: 'Queues', exact: true }).click();
    await page.getByRole('heading', { name: 'Queues and workers' }).waitFor();
    assert.match(page.url(), /range=168h/);
  });

  test('finds a task by its error with the keyboard', async () => {
    const { page } = view;
    await page.keyboard.press('/');
    await page.getByRole('combobox', { name: 'Search' }).fill('sync_contact');
    await page.getByRole('option', { name: /There may be more matches/ }).waitFor();
    await page.getByRole('combobox', { name: 'Search' }).fill('heic');
    await page
      .getByRole('option', { name: /cannot identify image file/ })
      .first()
      .waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('complementary', { name: 'Task' }).getByText('cannot identify image file').first().waitFor();
    await page.keyboard.press('Escape');
    await page.keyboard.press('g');
    await page.keyboard.press('h');
    await page.getByRole('heading', { name: /open, for 4 reasons/ }).waitFor();
  });

  test('shows that its data are old', async () => {
    const { page, faults } = view;
    assert.deepEqual(faults, []);
    await page.route('**/v1/**', (r) => r.abort());
    await page.getByRole('alert').getByText('The node is not responding').waitFor();
    await page.getByRole('button', { name: 'Cluster: No connection' }).waitFor();
    await page.unroute('**/v1/**');
    await page.getByRole('alert').waitFor({ state: 'detached' });
  });
});

test('an unused node says how to start', async () => {
  const now = new Date().toISOString();
  const overview = {
    since: now,
    until: now,
    ended: { success: 0, failure: 0, revoked: 0 },
    waiting: 0,
    running: 0,
    dead: 0,
    problems: [],
    failures: [],
    waits: [],
    approvals: [],
    next: [],
  };
  const fixture = await startFixture({ 'GET overview': overview, 'GET tasks': { items: [] } });
  await looks(fixture.origin, '', 'start', async (page) => {
    await page.getByRole('heading', { name: 'Run your first task' }).waitFor();
    assert.ok(
      (await page.getByRole('region', { name: 'Commands' }).textContent()).includes(`WINDROW_SERVER=${fixture.origin}`),
    );
  });
  await fixture.close();
});

test('only assignees can answer an approval', async () => {
  for (const [identity, answers] of [
    [{ name: 'grace', person: true }, true],
    [{ name: 'grace' }, false],
  ]) {
    const fixture = await startFixture({
      'GET whoami': { ...identity, roles: [{ role: 'developer', namespaces: ['*'] }] },
    });
    const { page, close } = await open(fixture.origin);
    const asks = page.getByRole('region', { name: 'Needs you' });
    await asks.getByText('Release 4.2 to production?').waitFor();
    await page.getByRole('button', { name: 'You are grace' }).waitFor();
    assert.equal(
      await asks.getByText('Only grace, linus can answer.').count(),
      answers ? 0 : 1,
      JSON.stringify(identity),
    );
    await close();
    await fixture.close();
  }
});

test('the chart follows the sentence at once', async (t) => {
  let success = 35;
  const ended = () => ({ success, failure: 0, revoked: 0 });
  const fixture = await startFixture({
    'GET overview': (request) => ({ ...endpoints['GET overview'](request), ended: ended() }),
    'GET stats': (request) => ({
      ...stats(request),
      groups: [{ buckets: [], total: { ...ended(), run_ms: { p50: success } } }],
    }),
  });
  t.after(fixture.close);
  const { page, close } = await open(fixture.origin);
  t.after(close);
  // Without polling, only the new sentence can make the chart read its data again.
  await withoutTimers(page, 10_000);
  await page.reload();
  await page.getByRole('img', { name: /^Run time per attempt: p50 ≈ 35 ms/ }).waitFor();
  success = 39;
  await page.getByRole('button', { name: 'Approve' }).first().click();
  await page.getByRole('link', { name: '39 tasks succeeded' }).waitFor();
  assert.equal(await page.getByRole('img', { name: 'Finished tasks: Failed 0, Succeeded 39' }).count(), 1);
  await page.getByRole('img', { name: /^Run time per attempt: p50 ≈ 39 ms/ }).waitFor();
});
