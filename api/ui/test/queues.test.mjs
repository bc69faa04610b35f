// Tests of Queues.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { looks, open } from './browser.mjs';
import { startFixture } from './fixture.mjs';

describe('Queues', () => {
  let fixture;
  let view;
  before(async () => {
    fixture = await startFixture();
    view = await open(fixture.origin, { path: '#/queues', width: 1440, height: 900 });
  });
  after(() => fixture.close());

  const ready = (page) => page.getByRole('region', { name: 'Servers' }).getByText('Leader').waitFor();

  test('looks right in each mode', async () => {
    await looks(fixture.origin, '#/queues', 'queues', ready);
    await looks(fixture.origin, '#/queues/reports', 'queue', (page) =>
      page.getByRole('complementary', { name: 'Queue' }).getByText('reports.render').first().waitFor(),
    );
  });

  test('shows the lost worker and the server that does not answer', async () => {
    const { page } = view;
    await page
      .getByRole('region', { name: 'Workers' })
      .getByRole('row', { name: /n3.*Lost.*2 h ago/ })
      .waitFor();
    await page
      .getByRole('region', { name: 'Servers' })
      .getByRole('row', { name: /n3.*Unreachable/ })
      .waitFor();
  });

  test('pauses a queue, with an undo', async () => {
    const { page } = view;
    const row = page.getByRole('row', { name: /^default/ });
    await row.getByRole('button', { name: 'Actions for default' }).click();
    await page.getByRole('menuitem', { name: 'Pause' }).click();
    await row.getByText('Paused', { exact: true }).first().waitFor();
    await page.getByRole('button', { name: 'Undo' }).click();
    await row.getByText('Paused', { exact: true }).first().waitFor({ state: 'detached' });
    assert.deepEqual(
      fixture.calls.map((c) => c.path),
      ['/v1/queues/default/pause', '/v1/queues/default/resume'],
    );
  });

  test('retries dead letters and limits a queue', async () => {
    const { page } = view;
    await page.getByRole('link', { name: 'reports', exact: true }).click();
    const panel = page.getByRole('complementary', { name: 'Queue' });
    await panel.getByRole('button', { name: 'Retry all' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).click();
    await page.getByText('Retried 2 dead letters').waitFor();
    await panel.getByLabel('Rate limit').fill('10/m');
    await panel.getByRole('button', { name: 'Save' }).click();
    await page.getByText('reports is limited to 10/m').waitFor();
    assert.deepEqual(fixture.calls.at(-1).body, { rate_limit: '10/m' });
    assert.deepEqual(view.faults, []);
  });
});
