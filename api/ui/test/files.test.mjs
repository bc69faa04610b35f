// Sends files from the web UI to a real node, and downloads the outputs.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { quote, split } from '../src/base/shell.js';
import { accessible, open, shoot } from './browser.mjs';
import { startNode } from './node.mjs';

test('a command line is split as in a shell', () => {
  const words = ['a', 'b c', '', 'd"\\n', "e f'g"];
  assert.deepEqual(split('', String.raw` a 'b c' '' "d\"\n" e\ f"'"g`), words);
  assert.deepEqual(split('', words.map(quote).join(' ')), words);
  assert.throws(() => split('Arguments', "it's"), /Arguments: a quote is not closed/);
});

describe('files', () => {
  const file = { name: 'photo.bin', mimeType: 'text/html', buffer: Buffer.from([0xff, 0, 13, 10, 10]) };
  let node;
  let view;
  before(async () => {
    node = await startNode();
    await node.push('copy');
    view = await open(node.origin, { path: '#/modules/copy', width: 1440 });
  });
  after(() => node?.stop());

  async function download(name) {
    const saved = view.page.waitForEvent('download');
    await view.page.getByRole('button', { name: `Download ${name}`, exact: true }).click();
    return readFile(await (await saved).path());
  }

  test('a command takes a file, text and arguments, and returns its outputs', async () => {
    const { page } = view;
    await page.getByRole('button', { name: 'Run copy.main' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Arguments').fill("in 'my copy' - -");
    await dialog.getByLabel('Format of stdin').selectOption('raw');
    await dialog.getByLabel('Input').fill('a\nb\n');
    await dialog.getByLabel('Files').setInputFiles(file);
    await dialog.getByLabel('Name for photo.bin').fill('in');
    await dialog.getByLabel('Outputs to keep').fill('my*');
    await dialog.getByText("--file in=photo.bin --outputs 'my*' --save . -- in 'my copy' - -").waitFor();
    await accessible(page);
    await shoot(page, 'run-with-files');
    await dialog.getByRole('button', { name: 'Run', exact: true }).click();
    assert.deepEqual(await download('my copy'), file.buffer);
    assert.deepEqual(await download('in'), file.buffer);
    assert.equal(String(await download('stdout')), 'a\nb\n');
    await shoot(page, 'task-with-files');
    assert.deepEqual(view.faults, []);
  });

  test('a run takes files', async () => {
    const { page } = view;
    await node.api('PUT', 'workflows/convert', { tasks: { only: { task: 'copy.main' } } });
    await page.goto(`${node.origin}/#/workflows/convert`);
    await page
      .getByRole('button', { name: /^Run( now)?$/ })
      .first()
      .click();
    await page.getByRole('dialog').getByLabel('Files').setInputFiles(file);
    await page.getByRole('dialog').getByRole('button', { name: 'Run', exact: true }).click();
    await page.getByText('Started convert').waitFor();
    const { items } = await node.api('GET', 'runs');
    assert.equal((await node.api('GET', `runs/${items[0].id}/files`)).files[0].path, '/tmp/photo.bin');
  });
});
