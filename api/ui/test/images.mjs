// Takes the screenshots in docs/images, from a real node with the data of week.test.mjs.
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { open } from './browser.mjs';
import { startWeek } from './week.mjs';

test('the screenshots of the docs', async (t) => {
  const { node, worker } = await startWeek();
  t.after(() => worker.stop().then(node.stop));
  const first = async (list) => (await node.api('GET', list)).items[0].id;
  // Each view has its path, and a text that appears last.
  const views = {
    task: [`tasks/${await first('tasks?state=failure&task=billing.sync_customer')}`, 'Traceback'],
    queues: ['queues', 'postgres'],
    'workflow-runs': ['workflows/nightly-warehouse', 'report'],
    'run-step': [`runs/${await first('runs?workflow=payments')}?node=collect`, 'customer_id=4709'],
    'run-graph': [`runs/${await first('runs?workflow=nightly-warehouse&state=success')}?view=graph`, 'report'],
    schedules: ['schedules', 'heartbeat'],
    module: ['modules/billing', 'sync_customer'],
    home: ['home', '217 rows'],
  };
  const { page } = await open(node.origin, { width: 1200, height: 750 });
  const devtools = await page.context().newCDPSession(page);
  for (const [name, [path, text]] of Object.entries(views)) {
    await page.goto(`${node.origin}/#/${path}`);
    await page.getByText(text).first().waitFor();
    await page.locator('.skeleton').first().waitFor({ state: 'detached' });
    await page.waitForTimeout(2000); // charts and transitions report no end
    const { data } = await devtools.send('Page.captureScreenshot', { format: 'webp', quality: 50 });
    await writeFile(new URL(`../../../docs/images/${name}.webp`, import.meta.url), data, 'base64');
  }
});
