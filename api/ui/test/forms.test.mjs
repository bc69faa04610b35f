// Checks in a browser, against a real node, that forms keep the values they show.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { accessible, newContext, open, shoot } from './browser.mjs';
import { startNode } from './node.mjs';
import { pushPython } from './week.mjs';

const awkward = JSON.parse(await readFile(new URL('../../../test/suite/awkward-values.json', import.meta.url), 'utf8'));

test('every kind of field keeps every awkward value', async () => {
  const page = await (await newContext()).newPage();
  await page.route('**/*', (route) => {
    const { pathname } = new URL(route.request().url());
    if (pathname === '/') return route.fulfill({ contentType: 'text/html', body: '' });
    return route.fulfill({
      contentType: 'text/javascript',
      path: fileURLToPath(new URL(`..${pathname}`, import.meta.url)),
    });
  });
  await page.goto('http://127.0.0.1/');
  const changed = await page.evaluate(async (all) => (await import('/test/values.mjs')).changedValues(all), awkward);
  assert.deepEqual(changed.slice(0, 5), []);
});

describe('A form', () => {
  let node;
  let page;
  const dialog = () => page.getByRole('dialog');
  const field = (name) => dialog().getByRole('textbox', { name });
  const click = (name, within = page) => within.getByRole('button', { name, exact: true }).click();
  const text = async (path) => (await fetch(`${node.origin}/v1/${path}`)).text();
  async function go(path) {
    await page.goto(`${node.origin}/#/${path}`);
    await page.reload();
  }
  async function edit(path, name) {
    await go(path);
    await click(`Actions for ${name}`);
    await page.getByRole('menuitem', { name: 'Edit' }).click();
  }
  // Submits the dialog, and returns what it has started.
  async function run() {
    const response = page.waitForResponse((r) => r.request().method() === 'POST');
    await click('Run', dialog());
    return (await response).json();
  }
  async function runAgain(id, change) {
    await go(`runs/${id}`);
    await page.getByRole('button', { name: /^Run again/ }).click();
    await change();
    return (await run()).id;
  }

  before(async () => {
    node = await startNode();
    await node.push('echo');
    await pushPython(node, 'export');
    ({ page } = await open(node.origin, { timezoneId: 'America/Los_Angeles' }));
  });
  after(() => node?.stop());

  test('runs a workflow again with an empty string, null and line breaks', async () => {
    const params = { prefix: '', limit: null, sql: 'delete from t -- old rows\r\nwhere day < 5' };
    const { id } = await node.api('POST', 'workflows/export/runs', { params });
    const result = async (of) => (await node.api('GET', `runs/${of}?wait=1m`)).tasks.show.result;
    const untouched = await runAgain(id, async () => {
      await field('sql').waitFor();
      await shoot(page, 'form-again');
      await accessible(page, 'the parameters of a run');
    });
    assert.deepEqual(await result(untouched), ['', null, params.sql]);
    const edited = await runAgain(id, async () => {
      await field('sql').press('Control+End');
      await field('sql').pressSequentially('0');
    });
    assert.deepEqual(await result(edited), ['', null, `${params.sql}0`]);
  });

  test('keeps awkward values when another field changes', async () => {
    const texts = [...awkward.strings.map((s) => JSON.stringify(s)), ...awkward.json];
    const properties = { edited: { type: 'string' } };
    texts.forEach((json, i) => (properties[`p${i}`] = json.startsWith('"') ? { type: 'string' } : {}));
    await node.api('PUT', 'workflows/awkward', {
      params: { type: 'object', properties },
      tasks: { one: { task: 'echo.main' } },
    });
    const members = texts.map((json, i) => `"p${i}":${json}`);
    const { id } = await node.api('POST', 'workflows/awkward/runs', `{"params":{"edited":"old",${members}}}`);
    const again = await runAgain(id, () => field('edited').fill('new'));
    const stored = async (of) => (await text(`runs/${of}`)).match(/"p\d+":("(\\.|[^"\\])*"|[^,]*)/g).sort();
    assert.deepEqual(await stored(again), await stored(id));
    assert.equal((await node.api('GET', `runs/${again}`)).params.edited, 'new');
  });

  test('reads times in the zone that is shown for them', async () => {
    await node.api('PUT', 'workflows/timed', {
      schedule: { cron: '0 0 1 1 *', timezone: 'Europe/Berlin' },
      params: { type: 'object', properties: { since: { type: 'string', format: 'date-time' } } },
      tasks: { one: { task: 'echo.main' } },
    });
    await go('runs');
    await click('Run workflow');
    await click('timed');
    await field('since').fill('2026-01-31 09:00');
    await dialog().getByText('Logical date and note').click();
    await dialog().getByLabel('Logical date (Europe/Berlin)').fill('2026-01-31T09:00');
    const started = await node.api('GET', `runs/${(await run()).id}`);
    assert.equal(started.params.since, '2026-01-31T09:00:00-08:00');
    assert.equal(Date.parse(started.logical_date), Date.parse('2026-01-31T08:00:00Z'));
  });

  test('starts a task from the list of tasks', async () => {
    await go('tasks');
    await click('Run task');
    await shoot(page, 'form-choose');
    await click('export.show');
    await field('prefix').fill(' 007 ');
    await dialog().getByLabel('Set limit to null').check();
    await field('sql').fill('a\nb\n');
    assert.deepEqual((await node.api('GET', `tasks/${(await run()).id}?wait=1m`)).result, [' 007 ', null, 'a\nb\n']);
  });

  test('keeps a string variable a string', async () => {
    await node.api('PUT', 'variables/zip', { value: 'unknown' });
    await edit('settings/variables', 'zip');
    await field('Value').fill('10115');
    await click('Save');
    await page.getByText('Saved zip').waitFor();
    assert.equal((await node.api('GET', 'variables/zip')).value, '10115');
  });

  test('changes one parameter of a schedule, and leaves the others to their defaults', async () => {
    await node.api('PUT', 'schedules/nightly', { every: '24h', workflow: 'export', params: { prefix: '' } });
    await edit('schedules', 'nightly');
    await field('limit').fill('9007199254740993');
    await click('Save');
    await page.getByText('Saved nightly').waitFor();
    assert.match(await text('schedules/nightly'), /"params":\{("limit":9007199254740993,?|"prefix":"",?){2}\}/);
  });

  test('keeps TLS with a new password, and needs the password for a new address', async () => {
    const extra = { tls: 'verify', pool_size: 3 };
    await node.api('PUT', 'connections/db', { type: 'postgres', host: 'localhost', port: 1, password: 'old', extra });
    await edit('settings', 'db');
    await field('Port').fill('2');
    await click('Save and test');
    await dialog()
      .getByRole('alert')
      .getByText(/password/)
      .waitFor();
    await shoot(page, 'form-connection');
    await field('Password').fill('new');
    await click('Save and test');
    await page.getByText('Saved db').waitFor();
    const saved = await node.api('GET', 'connections/db');
    assert.deepEqual([saved.port, saved.extra], [2, extra]);
  });
});
