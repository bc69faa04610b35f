// Tests the page of a durable function.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { accessible, open, shoot } from './browser.mjs';
import { startNode, until } from './node.mjs';

const CLI = fileURLToPath(new URL('../../../bin/windrow', import.meta.url));
const code = (price) => `from windrow import sleep, task, wait_for
@task
def order():
    for step in range(120):
        print("step", step)
        sleep("1ms")
    price = ${price}
    try:
        wait_for("paid")
    finally:
        print("cleaned up")
    return price
`;

test('A durable function shows its line, receives a signal and cleans up', async (t) => {
  const node = await startNode();
  t.after(() => node.stop());
  const push = async (price) => {
    await writeFile(join(node.dir, 'shop.py'), code(price));
    await promisify(execFile)(CLI, ['push', join(node.dir, 'shop.py'), '--server', node.origin]);
  };
  await push(4711);
  let { id } = await node.api('POST', 'tasks', { task: 'shop.order' });
  const waits = (version) =>
    until('the wait', () =>
      node.api('GET', `tasks/${id}`).then((got) => got.waits_for === 'signal paid' && got.version === version),
    );
  await waits(1);
  await push(4712);

  const { page } = await open(node.origin, { path: `#/tasks/${id}`, height: 1400 });
  const shown = page.getByRole('region', { name: 'Function' });
  await shown.getByText(/version 1, uploaded ((just )?now|\d+ \w+ ago)\.\s+The newest is version 2/).waitFor();
  await shown.getByRole('button', { name: 'Show line and variables' }).click();
  await shown.getByText('shop.py:9 in order').waitFor();
  await shown.getByText('4711').waitFor();
  await page.getByRole('log').getByText('step 100').waitFor();
  await page.getByRole('region', { name: 'History' }).getByText('Wait for signal').waitFor();
  assert.equal(await page.getByRole('region', { name: 'Attempts' }).count(), 0);
  await accessible(page, 'a durable function');
  await shoot(page, 'waiting');

  await page.getByRole('form', { name: 'Signal paid' }).getByRole('button', { name: 'Send' }).click();
  assert.equal((await node.api('GET', `tasks/${id}?wait=20s`)).result, 4711);

  ({ id } = await node.api('POST', 'tasks', { task: 'shop.order' }));
  await waits(2);
  await page.goto(`${node.origin}/#/tasks/${id}`);
  await shown.waitFor();
  await page.getByRole('button', { name: 'Actions for the task' }).click();
  await page.getByRole('menuitem', { name: 'Revoke' }).click();
  await page.getByRole('button', { name: 'Revoke', exact: true }).click();
  await page.getByRole('log').getByText('cleaned up').waitFor();
});

const failing = `from windrow import context, sleep, task
@task
def transfer():
    first = context.task_id
    sleep(0)
    print("sent the invoice")
    assert context.attempt == 1
    return first
`;

test('The retry of a durable function asks where to continue', async (t) => {
  const node = await startNode();
  t.after(() => node.stop());
  await writeFile(join(node.dir, 'bank.py'), failing);
  await promisify(execFile)(CLI, ['push', join(node.dir, 'bank.py'), '--server', node.origin]);
  const { id } = await node.api('POST', 'tasks', { task: 'bank.transfer' });
  await node.api('GET', `tasks/${id}?wait=20s`);

  const { page } = await open(node.origin, { path: `#/tasks/${id}` });
  await page.getByRole('button', { name: 'Retry', exact: true }).click();
  const dialog = page.getByRole('dialog', { name: 'Retry bank.transfer?' });
  await dialog.getByText('bank.py:5 in transfer').waitFor();
  await dialog.getByText(/^Log: .*sent the invoice/).waitFor();
  await dialog.getByRole('radio', { name: /^Resume/ }).check();
  await accessible(page, 'the choice of a retry');
  await shoot(page, 'resume');
  await dialog.getByRole('button', { name: 'Retry', exact: true }).click();
  await page.getByText('Retried bank.transfer as').waitFor();
  const { retried_as: next } = await node.api('GET', `tasks/${id}`);
  assert.equal((await node.api('GET', `tasks/${next}?wait=20s`)).result, id);
});
