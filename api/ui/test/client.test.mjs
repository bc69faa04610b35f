// Tests the TypeScript client in a browser. All other tests of it use Node.js.
import assert from 'node:assert/strict';
import { access, readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { open } from './browser.mjs';
import { startNode } from './node.mjs';

const client = fileURLToPath(new URL('../../../sdk/javascript/client/dist/', import.meta.url));
const compiled = await access(client).then(
  () => true,
  () => false,
);

test('the TypeScript client works in a browser', { skip: !compiled && 'run make client' }, async (t) => {
  const node = await startNode();
  t.after(() => node.stop());
  await node.push('add');
  await node.push('fail');
  const { page, faults, close } = await open(node.origin);
  t.after(close);
  // A website would serve the package from its own host, too.
  await page.route('**/client/*.js', async (route) => {
    const name = new URL(route.request().url()).pathname.split('/').pop();
    await route.fulfill({ contentType: 'text/javascript', body: await readFile(client + name, 'utf8') });
  });
  const found = await page.evaluate(async () => {
    const { Client, result, TaskError } = await import('/client/index.js');
    const client = new Client({ servers: location.origin });
    const sum = result(await client.submitWait({ task: 'add.add', args: [2, 3] }));
    const { id } = await client.submit({ task: 'add.add', args: [1, 1] });
    const updates = [];
    for await (const update of client.follow(id)) updates.push(update);
    const failure = await client.submitWait({ task: 'fail.main', retry: { max: 0 } });
    let failed = false;
    try {
      result(failure);
    } catch (error) {
      failed = error instanceof TaskError;
    }
    return { sum, followed: updates.length > 0, failed };
  });
  assert.deepEqual(found, { sum: 5, followed: true, failed: true });
  assert.deepEqual(faults, []);
});
