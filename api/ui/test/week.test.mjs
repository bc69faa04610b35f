// Tests with a week of work on a real node: a person finds what is wrong and
// acts, with at most three clicks from Home.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { accessible, open, shoot, tour } from './browser.mjs';
import { until } from './node.mjs';
import { pushPython, sourceOf, startWeek } from './week.mjs';

const CLICKS = 3;

describe('from Home', () => {
  let node;
  let worker;
  let page;
  let view;
  before(async () => {
    ({ node, worker } = await startWeek());
    view = await open(node.origin, { width: 1440, height: 900 });
    page = view.page;
    await page.evaluate(() => addEventListener('pointerdown', () => globalThis.clicks++, true));
  });
  after(async () => {
    await worker?.stop();
    await node?.stop();
  });

  // The test starts at Home. Each press of a mouse button is a click.
  const person = (does, act) =>
    test(does, async (t) => {
      await page.goto(`${node.origin}/#/home`);
      await region('Open failures').waitFor();
      await page.evaluate(() => (globalThis.clicks = 0));
      await act();
      const clicks = await page.evaluate(() => globalThis.clicks);
      t.diagnostic(`${clicks} clicks`);
      assert.ok(clicks <= CLICKS, `${clicks} clicks`);
    });
  const region = (name) => page.getByRole('region', { name });
  const button = (name) => page.getByRole('button', { name });
  // Views that only this data fills.
  async function look(name) {
    await shoot(page, `daily-${name}`);
    await accessible(page, name);
  }
  const runs = async (filter) => (await node.api('GET', `runs?${new URLSearchParams(filter)}`)).items;

  person('a person finds the failure of last night and its cause', async () => {
    await region('Open failures').getByRole('link', { name: '217 rows of orders have no total' }).click();
    await page.getByRole('heading', { name: /^Failed after .* in check/ }).waitFor();
    const panel = page.getByRole('complementary', { name: 'Step' });
    await panel.getByText('QualityError').first().waitFor();
    await panel.getByText('orders without a total: 217').waitFor();
  });

  person('a person retries it once the data are complete', async () => {
    await node.api('PUT', 'variables/missing', { value: {} });
    const [failed] = await runs({ workflow: 'nightly-warehouse', state: 'failed' });
    await button('Retry 1 of warehouse.check').click();
    await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).click();
    await page.getByText('Retried 1 task').waitFor();
    await until('the run succeeds', async () => (await node.api('GET', `runs/${failed.id}`)).state === 'success');
    await region('Open failures').getByText('217 rows').waitFor({ state: 'detached' });
  });

  person('a person answers an approval', async () => {
    const ask = region('Needs you').getByRole('listitem').filter({ hasText: 'Ada Lovelace' });
    await ask.getByRole('button', { name: 'Approve' }).click();
    await page.getByText(/^Approved: Refund/).waitFor();
    await ask.waitFor({ state: 'detached' });
    await until('the refund is paid', async () => (await runs({ workflow: 'refunds', state: 'success' })).length === 1);
  });

  person('a person finds approvals among the waiting tasks', async () => {
    await page.getByRole('link', { name: /^\d+ (is|are) waiting$/ }).click();
    await page.getByRole('grid').getByRole('row').filter({ hasText: 'approve' }).first().waitFor();
  });

  person('a person rejects an approval that has a form, for one of two dates', async () => {
    const ask = region('Needs you').getByRole('listitem').filter({ hasText: 'reminders · Mon 2 Mar' });
    await ask.getByLabel('comment').fill('too early');
    await page.keyboard.press('Enter'); // must not decide the approval
    await look('home');
    await ask.getByRole('button', { name: 'Reject' }).click();
    const [run] = await until('the run ends', async () =>
      ((list) => list.length && list)(await runs({ workflow: 'reminders', state: 'success' })),
    );
    const { tasks } = await node.api('GET', `runs/${run.id}`);
    assert.deepEqual(
      [tasks.approve.result, tasks.remind.state],
      [{ approved: false, comment: 'too early' }, 'skipped'],
    );
  });

  person('a person finds the tasks of a customer, but not by a secret', async () => {
    await page.getByRole('link', { name: 'Tasks', exact: true }).click();
    const search = page.getByRole('searchbox', { name: 'Search tasks' });
    await search.fill('hunter2');
    await page.getByText('No tasks match').waitFor();
    await search.fill('customer_id=4711');
    const rows = page.getByRole('grid').getByRole('row');
    await rows.filter({ hasText: 'billing.collect(customer_id=4711)' }).waitFor();
    await rows.filter({ hasText: 'billing.sync_customer(customer_id=4711, token=***)' }).click();
    assert.equal(await rows.count(), 3); // the error of the map names its item
    await region('Arguments').getByText('customer_id').waitFor();
    await shoot(page, 'daily-search');
  });

  person('a person finds the failed item of a map, and reads the logs of its run', async () => {
    await region('Open failures')
      .getByRole('link', { name: /^TypeError/ })
      .click();
    await page
      .getByText(/^item 2 \(customer_id=4711\) failed: TypeError/)
      .first()
      .waitFor();
    assert.match(
      await region('Items').getByRole('listitem').first().textContent(),
      /customer_id=4711.*Failed.*TypeError/s,
    );
    await look('map');
    await page.getByRole('button', { name: 'Close', exact: true }).click();
    await page.getByRole('link', { name: 'Logs' }).click();
    await page.getByRole('log', { name: 'Log of due_customers' }).getByText('found 4 open invoices').waitFor();
    await page.getByRole('log', { name: 'Log of collect 2' }).getByText('answer["decline"]["code"]').waitFor();
    await look('logs');
  });

  person('a person reads the code of a failed task', async () => {
    await region('Open failures').getByRole('link', { name: 'KeyError: 4713' }).click();
    await page.getByRole('link', { name: 'billing, version 1' }).click();
    assert.match(await region('Source').locator('.here').textContent(), /^def sync_customer\(/);
    await look('source');
  });

  person('a person dismisses a failure', async () => {
    await button('Dismiss 1 of billing.sync_customer').click();
    await page.getByRole('dialog').getByRole('button', { name: 'Dismiss' }).click();
    await region('Open failures').getByText('KeyError').waitFor({ state: 'detached' });
  });

  test('an asset leads to the file that its task has returned', async () => {
    await page.goto(`${node.origin}/#/assets/invoices`);
    await region('Events').getByRole('link').waitFor();
    await look('assets');
    await region('Events').getByRole('link').click();
    const [file] = await Promise.all([page.waitForEvent('download'), button('billing.spreadsheet.xlsx').click()]);
    assert.match(await readFile(await file.path(), 'latin1'), /^PK.*<workbook\/>/s);
  });

  test('a run says why its sensor waits', async () => {
    await page.goto(`${node.origin}/#/runs/${(await runs({ workflow: 'statements' }))[0].id}`);
    await page.getByText(/^bank: The condition is not met yet. The next check is at .* It times out at /).waitFor();
  });

  test('a module is rolled back', async () => {
    await pushPython(node, 'warehouse', '# a change\n');
    await page.goto(`${node.origin}/#/modules/warehouse`);
    await button('Actions for version 1').click();
    await page.getByRole('menuitem', { name: 'Roll back to this version' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click();
    await page.getByRole('row').filter({ hasText: 'Current' }).getByText('Rollback to version 1').waitFor();
  });

  person('a person backfills past dates', async () => {
    await region('Upcoming').getByRole('link', { name: 'daily-digest' }).click();
    await button('Backfill').click();
    await button(/^Start \d runs$/).click();
    await page.getByText(/^Backfilling \d dates/).waitFor();
    await until('the backfill succeeds', async () =>
      (await node.api('GET', 'backfills')).items.every((b) => b.state !== 'running'),
    );
  });

  person('a person uploads a module', async () => {
    await page.getByRole('link', { name: 'Modules' }).click();
    const text = await (await sourceOf('crm')).text();
    const files = await page.evaluateHandle((source) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([source], 'contacts.py'));
      globalThis.clicks++; // people press a button to drag a file
      return transfer;
    }, text);
    await page.dispatchEvent('main', 'drop', { dataTransfer: files });
    await page.getByRole('dialog').getByRole('button', { name: 'Upload' }).click();
    await page.getByText('Uploaded contacts, version 1').waitFor();
    await button('Run contacts.sync_contact').waitFor();
  });

  person('a person sees that a worker has died, and what it ran', async () => {
    await worker.crash();
    await page
      .getByText(/Worker n2 /)
      .first()
      .click();
    await page.getByRole('row').filter({ hasText: 'n2' }).getByText('Lost').waitFor();
  });

  test('the page reports no errors', () => assert.deepEqual(view.faults, []));

  // With made-up data, other tests check all views each time.
  test('all views are accessible and fit the screen', { skip: !process.env.WINDROW_LONG }, async () => {
    const [run] = await runs({ workflow: 'nightly-warehouse', limit: 1 });
    const [failed] = (await node.api('GET', 'tasks?state=failure&task=crm.sync_contact&limit=1')).items;
    const paths = [
      'home tasks tasks?state=failure&group=cause queues queues/mail schedules schedules/heartbeat runs workflows modules modules/crm modules/crm?view=source assets settings'.split(
        ' ',
      ),
      ['variables', 'secrets', 'webhooks', 'routes', 'tokens', 'audit'].map((tab) => `settings/${tab}`),
      ['', '?as=month', '?view=graph', '?view=trends', '?view=definition', '?view=schedule'].map(
        (tab) => `workflows/nightly-warehouse${tab}`,
      ),
      ['', '?node=check', '?view=graph', '?view=table', '?view=logs', '?view=details'].map(
        (tab) => `runs/${run.id}${tab}`,
      ),
      `tasks/${failed.id}`,
    ].flat();
    const ready = async (of) => {
      await of.locator('h1, [role=grid]').first().waitFor();
      await of.locator('.skeleton').first().waitFor({ state: 'detached' });
    };
    await tour(node.origin, Object.fromEntries(paths.map((path) => [path.replace(/\W+/g, '-'), [`#/${path}`, ready]])));
  });
});
