// Tests of the logic about workflows and runs, without a browser.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { Trends } from '../src/queues/trend.js';
import { fileOf } from '../src/base/files.js';
import { about, count } from '../src/base/format.js';
import { lines } from '../src/base/loglines.js';
import { weekOf } from '../src/schedules/lanes.js';
import { pack } from '../src/modules/pack.js';
import { axisOf } from '../src/run/axis.js';
import { timelineOf } from '../src/run/timeline.js';
import { byDate, level, took, usual } from '../src/workflows/dates.js';
import { layered } from '../src/workflows/layers.js';
import { monthsOf } from '../src/workflows/month.js';
import { planOf } from '../src/workflows/plan.js';
import { trendsOf } from '../src/workflows/trends.js';
import { yamlOf } from '../src/workflows/yaml.js';

test('edges are those that the server names, whatever the definition says', () => {
  const definition = {
    groups: { eu: {} },
    tasks: {
      load: { task: 'm.t', group: 'eu' },
      report: { task: 'm.t', description: 'runs beside tasks.load, not after it' },
      send: { task: 'm.t' },
    },
  };
  const plan = planOf({ definition, upstream: { send: ['load', 'report'], 'send-link': ['send'] } });
  assert.deepEqual(
    [...plan.nodes.values()].map((n) => [n.name, [...n.after], [...n.before], n.rank]),
    [
      ['load', [], ['send'], 0],
      ['report', [], ['send'], 0],
      ['send', ['load', 'report'], [], 1],
    ],
  );
  assert.deepEqual([...plan.groups], [['eu', ['load']]]);
});

test('a graph with too many edges to tell has its nodes', () => {
  assert.deepEqual([...planOf({ definition: { tasks: { load: { task: 'm.t' } } } }).nodes.keys()], ['load']);
});

const at = (seconds) => new Date(Date.UTC(2026, 0, 1) + seconds * 1000).toISOString();
const ran = (node, from, to, more) => ({ node, state: 'success', started_at: at(from), finished_at: at(to), ...more });

test('the timeline of a run shows when nodes waited, and the critical path', () => {
  const run = {
    started_at: at(0),
    finished_at: at(9),
    upstream: { load: ['fast', 'slow'], report: ['load'], monthly: ['load'] },
  };
  const { rows, path } = timelineOf(
    run,
    [
      ran('fast', 0, 1),
      ran('slow', 0, 4),
      ran('load', 5, 6),
      { node: 'monthly', state: 'skipped' },
      ran('report', 6, 9),
    ],
    Date.parse(at(9)),
  );
  assert.deepEqual([...path], ['report', 'load', 'slow']);
  const load = rows.find((r) => r.node === 'load');
  assert.equal(load.ready, Date.parse(at(4)), 'it waits for the last of its upstream nodes');
  assert.equal(rows.find((r) => r.node === 'monthly').from, undefined);
  assert.equal(rows.at(-1).node, 'monthly', 'nodes that did not run come last');
});

test('the critical path of a failed run ends with the node that failed', () => {
  const run = { started_at: at(0), finished_at: at(9), failed_node: 'check', upstream: { check: ['load'] } };
  const { path } = timelineOf(
    run,
    [ran('load', 0, 1), ran('check', 1, 2, { state: 'failure' }), ran('other', 0, 9)],
    0,
  );
  assert.deepEqual([...path], ['check', 'load']);
});

test('a long pause takes little room on the time axis', () => {
  const axis = axisOf(0, 1_000_000, [
    [0, 1000],
    [999_000, 1_000_000],
  ]);
  assert.equal(axis.breaks.length, 1);
  assert.ok(axis.at(1000) > 0.4 && axis.at(999_000) < 0.6);
  assert.equal(axis.at(1_000_000), 1);
  assert.equal(axisOf(0, 1000, [[0, 1000]]).breaks.length, 0);
});

test('runs are in the order of the dates that they stand for', () => {
  const run = (id, date, created, more) => ({
    id,
    state: 'success',
    logical_date: at(date),
    created_at: at(created),
    started_at: at(created),
    finished_at: at(created + 10),
    ...more,
  });
  const dates = byDate([run('late', 0, 500), run('b', 100, 100), run('again', 100, 400, { state: 'failed' })]);
  assert.deepEqual(
    dates.map((d) => [d.run.id, d.tries]),
    [
      ['late', 1],
      ['again', 2],
    ],
  );
  const runs = [run('a', 0, 0), run('b', 1, 1), run('c', 2, 2, { finished_at: at(1000) })];
  assert.equal(usual(runs), 10_000);
  assert.equal(level(runs[0], usual(runs)), 0.5, 'one long run does not flatten the others');
});

test('a graph of 10,000 nodes is arranged in layers without overlaps', () => {
  const all = new Map();
  const links = [];
  for (let i = 0; i < 10_000; i++) {
    all.set(`n${i}`, { id: `n${i}`, rank: Math.floor(i / 100), width: 120, height: 46 });
    if (i >= 100) links.push([`n${i - 100}`, `n${i}`]);
  }
  const { boxes, height } = layered(all, links);
  assert.equal(new Set(boxes.map((b) => `${b.x} ${Math.round(b.y / 46)}`)).size, boxes.length);
  assert.ok(height < 8000, `it is ${height} high`);
});

test('only successes are usual, and a step that did not run has no last duration', () => {
  const runs = [
    { load: ran('load', 0, 1) },
    { load: ran('load', 0, 3) },
    { load: { ...ran('load', 0, 60), state: 'failure' } },
    {},
  ];
  assert.deepEqual(
    trendsOf(runs.map((tasks, id) => ({ id, tasks }))).map((r) => [r.usual, r.last, r.change]),
    [[2000, undefined, 0]],
  );
});

test('an hour that occurs twice counts twice', () => {
  const [{ hours }] = weekOf(
    [
      { time: 0, failure: 1 },
      { time: 3600, success: 2 },
    ],
    () => 'Sun',
    () => 2,
  );
  assert.deepEqual(hours[2], { at: 0, until: 7_200_000, done: 3, failure: 1 });
});

test('a long log is searched before it is shortened', () => {
  assert.match(lines('one\ntwo\nsix\n', '', 4)[0].text, /the first 2 of 3 lines/);
  assert.deepEqual(
    lines('one\ntwo\nsix\n', 'ONE', 4).map((l) => l.text),
    ['one'],
  );
});

test('trends compare the last run with the usual duration', () => {
  const runs = [1, 1, 3].map((seconds, id) => ({
    id,
    at: id,
    tasks: { load: ran('load', 0, seconds), skip: { state: 'skipped' } },
  }));
  assert.deepEqual(
    trendsOf(runs).map((r) => [r.node, r.usual, r.change]),
    [['load', 1000, 2]],
  );
});

test('a definition is written as YAML that means the same', () => {
  const text = yamlOf({
    description: 'a: b',
    tags: ['x'],
    tasks: {
      load: { task: 'm.t', input: '${item}', retry: { max: 3 } },
      yes: {},
      long: { input: { text: 'word '.repeat(40), list: [1, { a: { b: {} } }] } },
    },
  });
  assert.match(text, /^description: "a: b"\ntags: \[x\]\ntasks:\n/);
  assert.match(text, /\n {2}load: \{task: m\.t, input: "\$\{item\}", retry: \{max: 3\}\}\n {2}"yes": \{\}\n/);
  assert.match(text, /\n {6}list:\n? ?/);
});

test('a source file is packed like windrow push does', async () => {
  const source = 'from windrow import task\n';
  const packed = await pack(new File([source], 'hello.py'));
  assert.equal(packed.type, 'application/gzip');
  const input = Buffer.from(await packed.body.arrayBuffer());
  const list = execFileSync('tar', ['tzf', '-'], { input }).toString().split('\n').filter(Boolean);
  assert.deepEqual(list, ['app/windrow.json', 'app/hello.py']);
  assert.equal(execFileSync('tar', ['xzOf', '-', 'app/hello.py'], { input }).toString(), source);
  assert.deepEqual(JSON.parse(execFileSync('tar', ['xzOf', '-', 'app/windrow.json'], { input })), {
    language: 'python',
    entry: 'hello',
  });
  await assert.rejects(
    pack(new File(['# /// script\n# dependencies = ["httpx"]\n# ///\n'], 'a.py')),
    /windrow push a\.py/,
  );
});

test('a queue grows while its backlog does, not while a past burst counts', () => {
  const trends = new Trends();
  const queue = (pending) => ({ name: 'mail', pending });
  const burst = { arrived: 600, ended: 60 };
  assert.ok(trends.emptyIn(queue(600), burst) < 0, 'the last minute is all that is known');
  for (let s = 0; s <= 10; s++) trends.note([queue(600 - 10 * s)], s * 1000);
  assert.equal(trends.emptyIn(queue(500), burst), 50_000);
  for (let s = 60; s <= 70; s++) trends.note([queue(500)], s * 1000);
  assert.equal(trends.emptyIn(queue(500), burst), Infinity);
  for (let s = 71; s <= 90; s++) trends.note([queue(10 * s)], s * 1000);
  assert.ok(trends.emptyIn(queue(900), undefined) < 0);
});

test('numbers look like those of Intl, which is too slow for the first view', () => {
  const whole = new Intl.NumberFormat('en-US');
  const short = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });
  for (const n of [0, 0.5, 999, 1000, 9999, 10_000, 99_950, 999_499, 999_500, 1_234_567, 2e9, 7_654_321_000_000]) {
    assert.equal(count(n), whole.format(n));
    assert.equal(about(n), n < 10_000 ? whole.format(n) : short.format(n));
  }
});

test('a short text file is a download, but a hash is not', () => {
  assert.equal(fileOf(Buffer.from('name,total\nMüller,5.62\n').toString('base64')).extension, 'txt');
  assert.equal(fileOf('d41d8cd98f00b204e9800998ecf8427e'), undefined);
});

test('a run is in the month and the year of its own time zone', () => {
  const dates = ['2025-12-31T11:30Z', '2026-01-31T11:30Z'].map((at) => ({ at: Date.parse(at) }));
  const months = monthsOf(dates, (at) => new Date(at).toLocaleDateString('sv', { timeZone: 'Pacific/Auckland' }));
  assert.deepEqual(
    months.map((m) => m.days.filter((d) => d?.dates.length).map((d) => [d.key, d.number])),
    [[['2026-02-01', 1]], [['2026-01-01', 1]]],
  );
});

test('a retried run counts from its creation, and is not a usual one', () => {
  const run = {
    state: 'success',
    created_at: '2026-01-01T00:00:00Z',
    started_at: '2026-01-01T00:00:30Z',
    finished_at: '2026-01-01T00:00:34Z',
  };
  const cleared = { ...run, cleared: true };
  assert.deepEqual([took(run), took(cleared), usual([run, cleared])], [4000, 34_000, 4000]);
});
