// Tests of Tasks.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { looks, open } from './browser.mjs';
import { startFixture } from './fixture.mjs';
import { until } from './node.mjs';

const rows = (page) => page.getByRole('grid').getByRole('row');
const onlyFailed = (page) =>
  rows(page).evaluateAll((all) => all.length && all.every((r) => r.querySelector('.state').textContent === 'Failed'));

describe('Tasks', () => {
  let fixture;
  let view;
  before(async () => {
    fixture = await startFixture();
    view = await open(fixture.origin, { path: '#/tasks', width: 1440, height: 900 });
    await rows(view.page).first().waitFor();
  });
  after(() => fixture.close());

  test('look right in each mode', async () => {
    await looks(fixture.origin, '#/tasks', 'tasks', (page) => rows(page).first().waitFor());
    const failed = (await (await fetch(`${fixture.origin}/v1/tasks?state=failure`)).json()).items[0];
    await looks(fixture.origin, `#/tasks/${failed.id}`, 'task', (page) =>
      page.getByRole('log').getByText('429 Too Many Requests').waitFor(),
    );
    await looks(fixture.origin, '#/tasks?group=cause', 'causes', (page) =>
      page.getByRole('region', { name: 'Open failures' }).getByText('429 Too Many').waitFor(),
    );
  });

  test('say on each row why they failed or wait', async () => {
    const { page } = view;
    await rows(page).filter({ hasText: 'Waiting for the rate limit' }).first().waitFor();
    await page.getByRole('navigation', { name: 'State' }).getByRole('link', { name: 'Failed' }).click();
    await until('only failed ones', () => onlyFailed(page));
    await rows(page).filter({ hasText: 'mailbox unavailable' }).first().waitFor();
  });

  test('are found by their error, with a link that says so', async () => {
    const { page } = view;
    const all = await rows(page).count();
    await page.getByRole('searchbox', { name: 'Search tasks' }).fill('heic');
    await until('fewer', async () => (await rows(page).count()) < all && /q=heic/.test(page.url()));
    assert.equal(await rows(page).filter({ hasNotText: 'images.thumbnail' }).count(), 0);
    await page.getByRole('searchbox', { name: 'Search tasks' }).fill('nothing like this');
    await page.getByText('No tasks match').waitFor();
    await page.getByRole('button', { name: 'Clear filters' }).click();
    await until('all again', async () => (await rows(page).count()) > all / 2);
  });

  test('are retried as a selection', async () => {
    const { page } = view;
    await page.getByRole('navigation', { name: 'State' }).getByRole('link', { name: 'Failed' }).click();
    await until('only failed ones', () => onlyFailed(page));
    await rows(page).nth(0).hover();
    await rows(page).nth(0).getByRole('checkbox').click();
    await rows(page).nth(2).hover();
    await rows(page)
      .nth(2)
      .getByRole('checkbox')
      .click({ modifiers: ['Shift'] });
    await page.getByRole('toolbar').getByRole('button', { name: 'Retry 3' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).click();
    await page.getByText('Retried 3 tasks').waitFor();
    assert.equal(fixture.lastChange().body.ids.length, 3);
  });

  test('are retried as a filter', async () => {
    const { page } = view;
    await page.goto(`${fixture.origin}/#/tasks?state=failure&label=team%3Dsales&range=1h`);
    await page.getByRole('button', { name: 'Retry all' }).click();
    const dialog = page.getByRole('dialog', { name: 'Retry all open failures that match?' });
    assert.match(await dialog.textContent(), /windrow task retry --since 1h --label team=sales/);
    await dialog.getByRole('button', { name: 'Retry' }).click();
    await page.getByText('Retried 96 tasks').waitFor();
    assert.deepEqual(fixture.lastChange().body, { since: '1h', labels: { team: 'sales' } });
  });

  test('link to their trace', async () => {
    const { page } = view;
    await rows(page).first().click();
    const link = page
      .getByRole('complementary', { name: 'Task' })
      .getByRole('link', { name: '0af7651916cd43dd8448eb211c80319c' });
    assert.equal(await link.getAttribute('href'), 'https://traces.example/0af7651916cd43dd8448eb211c80319c');
  });

  test('open with the keyboard, and are retried in their panel', async () => {
    const { page } = view;
    await page.getByRole('grid').focus();
    for (const key of ['Home', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
    const panel = page.getByRole('complementary', { name: 'Task' });
    const second = await rows(page).nth(1).getAttribute('id');
    await until('the second one', async () => page.url().includes(second.slice(2)));
    await panel.getByRole('button', { name: 'Retry' }).click();
    await page.getByText(/^Retried .* as /).waitFor();
    assert.equal(fixture.lastChange().path, `/v1/tasks/${second.slice(2)}/retry`);
    await page.keyboard.press('Escape');
    await panel.waitFor({ state: 'detached' });
    assert.deepEqual(view.faults, []);
  });
});
