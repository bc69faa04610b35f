// Checks on a real node that searches, downloads and labels cover more than the first page.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { RunLogs, fileOf } from '../src/run/logs.js';
import { open, shoot } from './browser.mjs';
import { startNode } from './node.mjs';
import { pushPython } from './week.mjs';

const code = (bad) => `
@task
def band(n: int):
    print(f"Band {n}.")
    assert n != ${bad}, "out of tune"

@task
def flaky():
    print("tuning")
    raise OSError

@task
def talk(n: int):
    print("first words")
    print(("x" * 99 + "\\n") * n)
`;

describe('With more than a page', () => {
  let node;
  let page;
  let faults;
  const go = (path) => page.goto(`${node.origin}/#/${path}`);
  const see = (text) => page.getByText(text).first().waitFor();
  const click = (name) => page.getByRole('button', { name, exact: true }).click();
  const search = (text) => page.getByRole('searchbox', { name: /^Search the log/ }).fill(text);
  const end = (id) => node.api('GET', `runs/${id}?wait=1m`);
  const map = (n) => ({ play: { map: { over: [...Array(n).keys()], do: { task: 'rent.band', args: ['${item}'] } } } });
  const bands = (text) => text.match(/^Band \d+\.$/gm).length;
  async function start(name, tasks) {
    if (tasks) await node.api('PUT', `workflows/${name}`, { tasks });
    return (await node.api('POST', `workflows/${name}/runs`, {})).id;
  }
  async function logs(name, tasks) {
    const { id } = await end(await start(name, tasks));
    await go(`runs/${id}?view=logs`);
    await page.getByRole('navigation', { name: 'Path' }).getByText(name).waitFor();
    return id;
  }
  async function download() {
    const [file] = await Promise.all([page.waitForEvent('download'), click('Download')]);
    return readFile(await file.path(), 'utf8');
  }

  before(async () => {
    node = await startNode();
    await pushPython(node, 'rent', code(-1));
    await pushPython(node, 'rent', code(240));
    ({ page, faults } = await open(node.origin));
  });
  after(() => node?.stop());

  test('the logs have all items, also after a rollback and a repair', async () => {
    const id = await logs('large', map(250));
    await search('Band 249.');
    await page.getByRole('log', { name: 'Log of play 249' }).waitFor();
    await see('Found in 1 of 250 tasks.');
    await node.api('POST', 'modules/rent/rollback', { version: 1 });
    await node.api('POST', `runs/${id}/clear`, { failed_only: true });
    await see(/^Succeeded in/);
    await search('Band 240.');
    await see('Found in 2 of 251 tasks.');
    await shoot(page, 'whole-logs');
    const text = await download();
    assert.equal(bands(text), 251);
    assert.doesNotMatch(text, /INCOMPLETE/);
  });

  test('the download has replaced items and child runs, and names its limit', async () => {
    const id = await logs('small', map(60));
    assert.equal(bands(await download()), 60);
    await node.api('POST', `runs/${id}/clear`, {});
    await end(id);
    assert.equal(bands(await download()), 120);
    await logs('outer', { inner: { workflow: { name: 'small' } } });
    assert.equal(bands(await download()), 60);
    const client = { get: (path) => node.api('GET', path), fetch: (path) => fetch(`${node.origin}/v1/${path}`) };
    const plain = await end(await start('few', map(9)));
    for (const most of [
      { tasks: 4, characters: 1e6 },
      { tasks: 100, characters: 1 },
    ]) {
      assert.match(
        fileOf(await new RunLogs(client, undefined, most).read(plain.id, Infinity))[0],
        /^INCOMPLETE: Only the first 4 tasks/,
      );
    }
  });

  test('the download has all attempts and iterations', async () => {
    await logs('again', {
      wrong: { task: 'rent.flaky', retry: { max: 2, backoff: '1ms' } },
      rounds: { loop: { do: { task: 'rent.band', args: [7] }, until: 'false', max: 4 } },
    });
    const text = await download();
    assert.deepEqual([text.match(/^tuning$/gm).length, bands(text)], [3, 4]);
    await page.getByRole('link', { name: 'Timeline' }).click();
    await page
      .getByRole('link', { name: /^wrong/ })
      .getByTitle(/^Earlier attempt/)
      .nth(1)
      .waitFor();
  });

  test('a long log is searched from its start, and says what it lacks', async () => {
    const id = await logs('talks', {
      long: { task: 'rent.talk', args: [2400] },
      over: { task: 'rent.talk', args: [5000] },
    });
    await search('first words');
    await see('Found in 2 of 2 tasks.');
    assert.match(await download(), /^INCOMPLETE: over: the log is over the size limit/);
    await go(`runs/${id}?node=long`);
    await page.getByRole('complementary').getByText('[Not shown: the first').waitFor();
    await search('first w');
    await see('first words');
  });

  test('the header shows the run that finished last', async () => {
    const older = await start('asks', { ask: { approve: { subject: 'Now?' } } });
    const newer = await start('asks');
    await node.api('POST', `runs/${newer}/cancel`, {});
    await end(newer);
    await go(`runs/${older}`);
    await click('Approve');
    await end(older);
    await go('workflows/asks');
    await see('Last run: Succeeded');
    await shoot(page, 'whole-header');
  });

  test('a workflow loads older runs on request', async () => {
    await start('often', { send: { task: 'rent.send' } });
    await Promise.all(Array.from({ length: 44 }, async () => end(await start('often'))));
    await go('workflows/often');
    await click('Older runs');
    await page.getByRole('button', { name: 'Older runs' }).waitFor({ state: 'detached' });
  });

  test('a new time keeps the arguments of a schedule', async () => {
    for (const [name, call] of Object.entries({
      listed: '"args":[9007199254740993]',
      named: '"kwargs":{"n":9007199254740993}',
    })) {
      await node.api('PUT', `schedules/${name}`, `{"cron":"0 2 1 1 *","task":"rent.band",${call}}`);
      await go('schedules');
      await page.reload();
      await click(`Actions for ${name}`);
      await page.getByRole('menuitem', { name: 'Edit' }).click();
      await page.getByLabel('Cron expression').fill('0 3 1 1 *');
      await click('Save');
      await see(`Saved ${name}`);
      const saved = await (await fetch(`${node.origin}/v1/schedules/${name}`)).text();
      assert.ok(saved.includes(call) && saved.includes('0 3 1 1 *'), saved);
    }
  });

  test('the schedule of a workflow follows a save and an undo', async () => {
    await go('workflows/often?view=schedule');
    await click('Add a schedule');
    await page.getByLabel('Cron expression').fill('0 3 1 1 *');
    await click('Save schedule');
    await see('Saved the schedule');
    assert.ok(await page.getByRole('button', { name: 'Backfill past dates' }).isEnabled());
    await page.getByRole('button', { name: 'Undo' }).last().click();
    await see('often only runs when started manually.');
    assert.deepEqual(faults, []);
  });
});
