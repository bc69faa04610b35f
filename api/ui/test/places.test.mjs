// Tests of Schedules, Modules and Settings.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { newContext, open, tour } from './browser.mjs';
import { startFixture } from './fixture.mjs';
import { until } from './node.mjs';

describe('The web UI', () => {
  let fixture;
  let view;
  before(async () => {
    fixture = await startFixture();
    view = await open(fixture.origin, { path: '#/schedules', width: 1440, height: 900 });
  });
  after(() => fixture.close());

  const row = (name) => view.page.getByRole('row').filter({ has: view.page.getByText(name, { exact: true }) });
  const go = (path) => view.page.goto(`${fixture.origin}/#/${path}`);

  test('all views look right in each mode', () =>
    tour(fixture.origin, {
      schedules: [
        '#/schedules',
        (page) => page.getByRole('img', { name: /^nightly-warehouse: 1 run in the last 24 hours, 1 failed/ }).waitFor(),
      ],
      schedule: [
        '#/schedules/daily-digest',
        (page) => page.getByRole('complementary', { name: 'Schedule' }).getByText('does not exist').waitFor(),
      ],
      modules: ['#/modules', (page) => page.getByRole('link', { name: 'crm', exact: true }).waitFor()],
      module: ['#/modules/crm', (page) => page.getByText('13 %').waitFor()],
      connections: ['#/settings', (page) => page.getByText('db.example.com:5432').waitFor()],
      variables: ['#/settings/variables', (page) => page.getByText('limits').waitFor()],
      secrets: ['#/settings/secrets', (page) => page.getByText('API token').waitFor()],
      webhooks: ['#/settings/webhooks?name=alerts', (page) => page.getByText('no response within 10s').waitFor()],
      routes: ['#/settings/routes', (page) => page.getByText('queue: imports').waitFor()],
      tokens: ['#/settings/tokens', (page) => page.getByText('ann@example.com', { exact: true }).first().waitFor()],
      audit: ['#/settings/audit', (page) => page.getByText('Pause queue mail').waitFor()],
    }));

  // During an upgrade, the scripts of the old version disappear.
  test('a page whose script is missing can be loaded again', async () => {
    const first = await (await fetch(fixture.origin)).text();
    const context = await newContext();
    const page = await context.newPage();
    await page.route(/\.js$/, (r) => (first.includes(r.request().url().split('=').pop()) ? r.continue() : r.abort()));
    await page.goto(`${fixture.origin}/#/modules`);
    await page.getByRole('alert').getByText('could not be loaded').waitFor();
    await page.unrouteAll();
    await page.getByRole('button', { name: 'Reload' }).click();
    await page.getByRole('link', { name: 'crm', exact: true }).waitFor();
    await context.close();
  });

  describe('Schedules', () => {
    test('creates a schedule after a look at its next times', async () => {
      const { page } = view;
      await page.getByRole('button', { name: 'New schedule' }).click();
      const dialog = page.getByRole('dialog', { name: 'New schedule' });
      await dialog.getByLabel('Name').fill('merge');
      await dialog.getByLabel('Starts').selectOption('task crm.merge');
      await dialog.getByLabel('from').fill('1');
      await dialog.getByLabel('into').fill('2');
      await dialog.getByRole('button', { name: 'Every hour' }).click();
      await dialog.getByRole('region', { name: 'Upcoming runs' }).getByRole('listitem').nth(4).waitFor();
      await dialog
        .getByText(`windrow schedule set merge crm.merge --cron '0 * * * *' --input '{"from":1,"into":2}'`)
        .waitFor();
      await dialog.getByRole('button', { name: 'Create' }).click();
      await page.getByText('Created merge').waitFor();
      assert.deepEqual(fixture.lastChange().body, {
        cron: '0 * * * *',
        task: 'crm.merge',
        input: { from: 1, into: 2 },
      });
    });

    test('runs a schedule now, and undoes its deletion', async () => {
      const { page } = view;
      await page.getByRole('button', { name: 'Actions for merge' }).click();
      await page.getByRole('menuitem', { name: 'Run now' }).click();
      await page.getByText('Started merge').waitFor();
      await page.getByRole('button', { name: 'Actions for merge' }).click();
      await page.getByRole('menuitem', { name: 'Delete' }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
      await page.getByRole('link', { name: 'merge', exact: true }).waitFor({ state: 'detached' });
      await page
        .getByRole('status')
        .filter({ hasText: 'Deleted merge' })
        .getByRole('button', { name: 'Undo' })
        .last()
        .click();
      await page.getByRole('link', { name: 'merge', exact: true }).waitFor();
    });
  });

  describe('Modules', () => {
    test('runs a task with a form of its parameters', async () => {
      const { page } = view;
      await go('modules/crm');
      await page.getByRole('button', { name: 'Run crm.sync_contact' }).click();
      const dialog = page.getByRole('dialog', { name: 'Run crm.sync_contact' });
      await dialog.getByLabel('contact').fill('7');
      await dialog.getByRole('button', { name: 'Run', exact: true }).click();
      await page.getByText('Submitted crm.sync_contact').waitFor();
      assert.deepEqual(fixture.lastChange().body, {
        task: 'crm.sync_contact',
        input: { contact: 7, force: false, fields: ['email'] },
      });
    });

    test('uploads a file', async () => {
      const { page } = view;
      await go('modules');
      await page.getByRole('button', { name: 'Upload' }).click();
      const dialog = page.getByRole('dialog', { name: 'Upload a module' });
      await dialog.getByLabel('File').setInputFiles({
        name: 'hello.py',
        mimeType: 'text/x-python',
        buffer: Buffer.from('from windrow import task\n'),
      });
      await dialog.getByText('Python. This creates a new module.').waitFor();
      await dialog.getByRole('button', { name: 'Upload' }).click();
      await page.getByText('Uploaded hello, version 1, with 1 task').waitFor();
      await page.getByRole('button', { name: 'Run hello.greet' }).waitFor();
    });
  });

  describe('Settings', () => {
    test('test a connection and say what is wrong', async () => {
      const { page } = view;
      await go('settings');
      await page.getByRole('button', { name: 'Test warehouse' }).click();
      await page.getByText('Connected: PostgreSQL 17.2 with TLS').waitFor();
      await page.getByRole('button', { name: 'Test hubspot' }).click();
      await page.getByText('401 Unauthorized').waitFor();
    });

    test('keep the stored password of a connection that is changed', async () => {
      const { page } = view;
      await page.getByRole('button', { name: 'Actions for warehouse' }).click();
      await page.getByRole('menuitem', { name: 'Edit' }).click();
      await page.getByRole('dialog').getByLabel('Description').fill('Orders');
      await page.getByRole('dialog').getByRole('button', { name: 'Save and test' }).click();
      await page.getByText('Saved warehouse').waitFor();
      const { body } = fixture.calls.findLast((c) => c.method === 'PUT');
      assert.deepEqual(
        [body.description, body.port, body.modules, 'password' in body],
        ['Orders', 5432, ['warehouse'], false],
      );
    });

    test('let modules read a secret', async () => {
      const { page } = view;
      await go('settings/secrets');
      await page.getByRole('button', { name: 'Actions for hubspot' }).click();
      await page.getByRole('menuitem', { name: 'Replace' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByLabel('Secret').fill('a new token');
      await dialog.getByLabel('Modules').fill('crm, billing');
      await dialog.getByLabel('Modules').press('Enter');
      await row('hubspot').getByText('crm, billing').waitFor();
      assert.deepEqual(fixture.calls.findLast((c) => c.method === 'PUT').body.modules, ['crm', 'billing']);
      await go('settings');
    });

    test('undo the deletion of a variable', async () => {
      const { page } = view;
      await go('settings/variables');
      await page.getByRole('button', { name: 'Actions for limits' }).click();
      await page.getByRole('menuitem', { name: 'Delete' }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
      await row('limits').waitFor({ state: 'detached' });
      await page
        .getByRole('status')
        .filter({ hasText: 'Deleted limits' })
        .getByRole('button', { name: 'Undo' })
        .last()
        .click();
      await row('limits').waitFor();
      assert.deepEqual(fixture.lastChange().body.value, { rows: 1000, days: 30 });
    });

    test('send a test event to a webhook and show its delivery', async () => {
      const { page } = view;
      await go('settings/webhooks');
      await page.getByRole('button', { name: 'Test alerts' }).click();
      await page.getByRole('region', { name: 'Recent deliveries of alerts' }).getByText('webhook.test').waitFor();
    });

    test('change the order of routes', async () => {
      const { page } = view;
      await go('settings/routes');
      await page.getByRole('button', { name: 'Actions for mail.*' }).click();
      await page.getByRole('menuitem', { name: 'Move up' }).click();
      await until('the new order', () => fixture.lastChange().body?.routes?.[0].match === 'mail.*');
    });

    test('create a token and show it once', async () => {
      const { page } = view;
      await go('settings/tokens');
      await page.getByRole('button', { name: 'New token' }).click();
      const dialog = page.getByRole('dialog', { name: 'New token' });
      await dialog.getByLabel('Name', { exact: true }).fill('backup');
      await dialog.getByLabel('Role').selectOption('Operator');
      await dialog
        .getByText('windrow auth token create backup --role operator --namespaces default --expires 90d')
        .waitFor();
      await dialog.getByRole('button', { name: 'Create' }).click();
      const shown = await page.getByText(/^wrt_/).textContent();
      assert.match(shown, /^wrt_[\w-]{44}$/);
      assert.deepEqual(fixture.lastChange().body, {
        token: shown,
        name: 'backup',
        role: 'operator',
        namespaces: ['default'],
        expires: '90d',
      });
      await page.getByRole('button', { name: 'Done' }).click();
      await row('backup').getByText('Operator').waitFor();
      assert.equal(await page.getByText(/^wrt_/).count(), 0);
    });

    test('revoke a token, but only replace that of the administrator', async () => {
      const { page } = view;
      await page.getByRole('button', { name: 'Actions for intern' }).click();
      await page.getByRole('menuitem', { name: 'Revoke' }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Revoke' }).click();
      await row('intern').waitFor({ state: 'detached' });
      await page.getByRole('button', { name: 'Actions for admin' }).click();
      await page.getByRole('menuitem', { name: 'Replace' }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Replace the token' }).click();
      const shown = await page.getByText(/^wrt_/).textContent();
      assert.equal(fixture.lastChange().body.token, shown);
      await page.getByRole('button', { name: 'Done' }).click();
    });

    test('search the audit log and export it unchanged', async () => {
      const { page } = view;
      await go('settings/audit');
      await row('Delete connection hubspot').getByText('Rejected: forbidden').waitFor();
      await page.getByRole('searchbox', { name: 'Search the audit log' }).fill('mail');
      await row('Delete connection hubspot').waitFor({ state: 'detached' });
      const [file] = await Promise.all([
        page.waitForEvent('download'),
        page.getByRole('button', { name: 'Export' }).click(),
      ]);
      const lines = (await readFile(await file.path(), 'utf8')).trim().split('\n');
      assert.deepEqual(
        lines.map((l) => JSON.parse(l).entry.path),
        ['/v1/queues/mail/pause'],
      );
      assert.deepEqual(view.faults, []);
    });
  });
});
