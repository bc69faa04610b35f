// Tests of the web UI with a real node: that it is live, comes back after a
// crash, and asks for a token.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { brief } from '../src/base/format.js';
import { accessible, live, open, shoot } from './browser.mjs';
import { startNode, until } from './node.mjs';

const row = (page, ...words) =>
  words.reduce((l, w) => l.filter({ hasText: w }), page.getByRole('grid').getByRole('row'));

describe('with a real node', () => {
  let node;
  let view;
  before(async () => {
    node = await startNode();
    for (const guest of ['echo', 'sleep', 'fail', 'logger']) await node.push(guest);
  });
  after(() => node?.stop());

  test('tasks appear and change without a reload', async () => {
    view = await open(node.origin, { path: '#/tasks', width: 1440 });
    const { page } = view;
    await live(page);
    await node.api('POST', 'tasks?wait=20s', { task: 'echo.main', input: { hello: 'world' } });
    await row(page, 'echo.main', 'Succeeded').first().waitFor();
    await node.api('POST', 'tasks?wait=20s', { task: 'fail.main', input: 3, queue: 'mail' });
    await row(page, 'fail.main', 'Failed').first().waitFor();
    await node.api(
      'POST',
      'tasks/batch',
      Array.from({ length: 300 }, (_, i) => ({ task: 'echo.main', input: i })),
    );
    await until(
      'all ended',
      async () =>
        (await page.getByRole('grid').getByText('Waiting').count()) === 0 &&
        (await row(page, 'echo.main').count()) > 10,
    );
    assert.ok((await page.getByRole('grid').getByRole('row').count()) < 80, 'rows out of sight exist');
  });

  test('a task shows its arguments unchanged, its log, and a Retry that works', async () => {
    const { page } = view;
    const { id } = await node.api(
      'POST',
      'tasks?wait=20s',
      '{"task": "echo.main", "input": {"n": 12345678901234567890}, "labels": {"team": "a"}}',
    );
    await page.locator(`#t-${id}`).click();
    const panel = page.getByRole('complementary', { name: 'Task' });
    await panel.getByText('12345678901234567890').first().waitFor();
    await panel.getByText('team=a').waitFor();
    const logger = await node.api('POST', 'tasks?wait=20s', { task: 'logger.main', input: 5 });
    await page.locator(`#t-${logger.id}`).click();
    await until('a log', async () => (await panel.getByRole('log').textContent()).length > 0);
    const failed = await node.api('POST', 'tasks?wait=20s', { task: 'fail.main', input: 1 });
    await page.locator(`#t-${failed.id}`).click();
    await panel.getByRole('button', { name: 'Retry' }).click();
    await panel.getByText('Retry of').waitFor();
    await panel.getByRole('link', { name: brief(failed.id) }).waitFor();
  });

  test('a running task is revoked after a question', async () => {
    const { page } = view;
    const { id } = await node.api('POST', 'tasks', { task: 'sleep.main', input: 60_000 });
    await until('it runs', async () => ['received', 'started'].includes((await node.api('GET', `tasks/${id}`)).state));
    await page.locator(`#t-${id}`).click();
    const panel = page.getByRole('complementary', { name: 'Task' });
    await panel.getByText('Running').first().waitFor();
    await panel.getByRole('button', { name: 'Actions for the task' }).click();
    await page.getByRole('menuitem', { name: 'Revoke' }).click();
    await page.getByRole('dialog').getByText('will be stopped immediately').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Revoke' }).click();
    await panel.getByText('Revoked').first().waitFor();
    assert.equal((await node.api('GET', `tasks/${id}`)).state, 'revoked');
  });

  test('Home counts what happened', async () => {
    const { page } = view;
    await page.goto(`${node.origin}/#/home`);
    await page.getByRole('heading', { name: /failures are open, for 1 reason/ }).waitFor();
    await page.getByRole('region', { name: 'Open failures' }).getByText('fail.main').waitFor();
    assert.deepEqual(view.faults, []);
  });

  test('it comes back after the node was lost', async () => {
    const { page } = view;
    await page.goto(`${node.origin}/#/tasks`);
    await live(page);
    await node.crash();
    await page.getByRole('alert').getByText('The node is not responding').waitFor();
    await node.begin();
    await node.api('POST', 'tasks?wait=20s', { task: 'echo.main', queue: 'later' });
    await row(page, 'later', 'Succeeded').first().waitFor();
    await page.getByRole('alert').waitFor({ state: 'detached' });
  });

  test('a list that could not be loaded recovers when the node is back, also without a change', async () => {
    const { page } = view;
    await node.crash();
    await page.goto(`${node.origin}/#/tasks?queue=mail`);
    await page.getByText('No connection to the node').first().waitFor();
    await node.begin();
    await row(page, 'mail', 'Failed').first().waitFor();
    await until('no alert', async () => (await page.getByRole('alert').count()) === 0);
  });
});

test('asks for a token and keeps it until the tab is closed', async () => {
  const node = await startNode('--auth', 'token');
  try {
    const { page, close } = await open(node.origin);
    const field = page.getByLabel('Token', { exact: true });
    await field.waitFor();
    await accessible(page, 'token');
    await shoot(page, 'token');
    await field.fill('wrong');
    await page.keyboard.press('Enter');
    await page.getByText('This token is not valid').waitFor();
    await field.fill((await readFile(join(node.dir, 'admin.token'), 'utf8')).trim());
    await page.keyboard.press('Enter');
    await page.getByText('Run your first task').waitFor();
    await page.reload();
    await page.getByText('Run your first task').waitFor();
    await close();
  } finally {
    await node.stop();
  }
});
