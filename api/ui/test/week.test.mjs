// Tests with a week of work on a real node: a person finds what is wrong and
// acts, with at most three clicks from Home.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { open, tour } from './browser.mjs';
import { startNode, until } from './node.mjs';
import { fillWeek, sourceOf } from './week.mjs';

const CLICKS = 3;

describe('from Home', () => {
  let node;
  let worker;
  let page;
  let view;
  before(async () => {
    node = await startNode('--node-id', 'n1', '--queues', 'default,crm,mail,imports,later');
    worker = await startNode('--node-id', 'n2', '--role', 'worker', '--prepare-languages=false', '--join', node.raft, '--queues', 'video');
    await fillWeek(node);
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
      await region('Failed').waitFor();
      await page.evaluate(() => (globalThis.clicks = 0));
      await act();
      const clicks = await page.evaluate(() => globalThis.clicks);
      t.diagnostic(`${clicks} clicks`);
      assert.ok(clicks <= CLICKS, `${clicks} clicks`);
    });
  const region = (name) => page.getByRole('region', { name });
  const button = (name) => page.getByRole('button', { name });
  const runs = async (filter) => (await node.api('GET', `runs?${new URLSearchParams(filter)}`)).items;

  person('a person finds the failure of last night and its cause', async () => {
    await region('Failed').getByRole('link', { name: '217 rows of orders have no total' }).click();
    await page.getByRole('heading', { name: /^Failed after .* in check/ }).waitFor();
    const panel = page.getByRole('complementary', { name: 'Node' });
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
    await region('Failed').getByText('217 rows').waitFor({ state: 'detached' });
  });

  person('a person answers an approval', async () => {
    const ask = region('Needs you').getByRole('listitem').filter({ hasText: 'Ada Lovelace' });
    await ask.getByRole('button', { name: 'Approve' }).click();
    await page.getByText('Answered approve of refunds').waitFor();
    await ask.waitFor({ state: 'detached' });
    await until('the refund is paid', async () => (await runs({ workflow: 'refunds', state: 'success' })).length === 1);
  });

  person('a person backfills past dates', async () => {
    await region('Next').getByRole('link', { name: 'daily-digest' }).click();
    await button('Backfill').click();
    await button(/^Start \d runs$/).click();
    await page.getByText(/^Backfilling \d dates/).waitFor();
    await until('the backfill succeeds', async () => (await node.api('GET', 'backfills')).items.every((b) => b.state !== 'running'));
  });

  person('a person uploads a module', async () => {
    await page.getByRole('link', { name: 'Code' }).click();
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
    await page.getByText(/Worker n2 /).first().click();
    await page.getByRole('row').filter({ hasText: 'n2' }).getByText('Lost').waitFor();
  });

  test('the page reports no errors', () => assert.deepEqual(view.faults, []));

  // With made-up data, other tests check all views each time.
  test('all views are accessible and fit the screen', { skip: !process.env.WINDROW_LONG }, async () => {
    const [run] = await runs({ workflow: 'nightly-warehouse', limit: 1 });
    const [failed] = (await node.api('GET', 'tasks?state=failure&task=crm.sync_contact&limit=1')).items;
    const paths = [
      'home tasks tasks?state=failure&group=cause capacity capacity/mail calendar calendar/heartbeat runs workflows code code/crm settings'.split(' '),
      ['variables', 'secrets', 'webhooks', 'routes', 'tokens', 'audit'].map((tab) => `settings/${tab}`),
      ['', '?as=month', '?view=graph', '?view=trends', '?view=definition', '?view=schedule'].map((tab) => `workflows/nightly-warehouse${tab}`),
      ['', '?node=check', '?view=graph', '?view=table', '?view=details'].map((tab) => `runs/${run.id}${tab}`),
      `tasks/${failed.id}`,
    ].flat();
    const ready = async (of) => {
      await of.locator('h1, [role=grid]').first().waitFor();
      await of.locator('.skeleton').first().waitFor({ state: 'detached' });
    };
    await tour(node.origin, Object.fromEntries(paths.map((path) => [path.replace(/\W+/g, '-'), [`#/${path}`, ready]])));
  });
});
