// Measures the size of the web UI and, with WINDROW_LONG=1, its speed with
// 100,000 tasks, 10,000 runs and a graph of 1,000 nodes. It prints medians, and
// the load of the machine beside them.
import assert from 'node:assert/strict';
import { loadavg } from 'node:os';
import { after, before, describe, test } from 'node:test';
import { newContext, withoutTimers } from './browser.mjs';
import { startNode, until } from './node.mjs';

const REPEATS = Number(process.env.WINDROW_REPEATS ?? 7);
// The aims, in milliseconds. The test does not fail above them, because the
// machine may be busy.
const AIM = { first: 500, change: 200, blocked: 100 };
// cpu is the processor time of the page's main thread until the first view,
// which depends less on the load.
const MEASURED = ['first', 'cpu', 'change', 'blocked'];

test('the page is light', async (t) => {
  const node = await startNode('--prepare-languages=false');
  try {
    const weight = await weigh(node.origin);
    t.diagnostic(`${weight} bytes over the wire, compressed, before charts load`);
    assert.ok(weight < 250 << 10);
  } finally {
    await node.stop();
  }
});

async function weigh(origin) {
  const context = await newContext();
  const page = await context.newPage();
  const devtools = await context.newCDPSession(page);
  await devtools.send('Network.enable');
  const files = new Set();
  let total = 0;
  devtools.on('Network.responseReceived', ({ requestId, response }) => {
    if (!response.url.includes('/v1/')) files.add(requestId);
  });
  devtools.on('Network.loadingFinished', ({ requestId, encodedDataLength }) => {
    if (files.has(requestId)) total += encodedDataLength;
  });
  await withoutTimers(page, 1500); // then the scripts of other places load, which a slow machine would count
  await page.goto(origin);
  await page.getByText('Run your first task').waitFor();
  await context.close();
  return total;
}

// A view has a path, the elements that make it complete, and a change with the
// elements that it leads to. {RUN} is the newest run of the large graph.
const VIEWS = {
  Home: { path: '#/home', ready: 'h1 a' },
  Tasks: { path: '#/tasks', ready: '[role=row]', change: '#/tasks?queue=rare', changed: 'rare' },
  Runs: { path: '#/runs', ready: 'tbody tr', change: '#/runs?workflow=graph', changed: 'graph' },
  Workflows: { path: '#/workflows', ready: 'tbody tr' },
  'runs of a workflow': { path: '#/workflows/often', ready: '[role=gridcell]' },
  'graph of 1,000 nodes': { path: '#/runs/{RUN}?view=graph', ready: '[aria-label=Graph] a' },
  'timeline of 1,000 nodes': {
    path: '#/runs/{RUN}',
    ready: '[aria-label=Timeline] a',
    change: '#/runs/{RUN}?node=n500',
    changed: '',
  },
};

describe('with 100,000 tasks, 10,000 runs and a graph of 1,000 nodes', { skip: !process.env.WINDROW_LONG }, () => {
  let node;
  let run;
  before(async () => {
    node = await startNode('--prepare-languages=false');
    run = await fill(node);
  });
  after(() => node?.stop());

  for (const [name, view] of Object.entries(VIEWS)) {
    test(name, async (t) => {
      const got = [];
      for (let i = 0; i < REPEATS; i++) got.push(await measure(node.origin, view, run));
      for (const what of MEASURED) {
        const values = got.map((g) => g[what]).filter((v) => v !== undefined);
        const aim = AIM[what] ? `, aim ${AIM[what]} ms` : '';
        if (values.length) t.diagnostic(`${name}, ${what}: ${spread(values)}${aim}, load ${loadavg()[0].toFixed(1)}`);
      }
    });
  }
});

// One task in 50 goes to another queue, so that a filter finds something.
async function fill(node) {
  await node.push('noop');
  const tasks = Object.fromEntries(
    Array.from({ length: 1000 }, (_, i) => [
      `n${i}`,
      { task: 'noop.main', after: i < 40 ? [] : [`n${i - 40}`, `n${i - 40 + (i % 40 ? -1 : 1)}`] },
    ]),
  );
  await node.api('PUT', 'workflows/graph', { tasks });
  await node.api('PUT', 'workflows/often', { schedule: '* * * * *', tasks: { one: { task: 'noop.main' } } });
  const end = Date.now() - 60_000;
  await node.api('POST', 'workflows/often/backfill', {
    start: new Date(end - 9_999 * 60_000).toISOString(),
    end: new Date(end).toISOString(),
    max_active_runs: 1000,
  });
  for (let done = 0; done < 9; done++)
    await node.api(
      'POST',
      'tasks/batch',
      Array.from({ length: 10_000 }, (_, i) => ({ task: 'noop.main', queue: i % 50 ? 'default' : 'rare' })),
    );
  const { id } = await node.api('POST', 'workflows/graph/runs', {});
  await until('the large graph has run', async () => (await node.api('GET', `runs/${id}`)).finished_at, 600_000);
  await until(
    'all have ended',
    async () =>
      (await node.api('GET', 'backfills')).items.every((b) => b.state !== 'running') &&
      (await node.api('GET', 'queues')).items.every((q) => q.pending + q.running === 0),
    600_000,
  );
  return id;
}

// measure opens a view in a new browser context and changes it. All times are
// taken in the page, up to the frame that shows the result.
async function measure(origin, { path, ready, change, changed }, run) {
  const context = await newContext({ viewport: { width: 1440, height: 900 } });
  const page = await context.newPage();
  await page.addInitScript((wanted) => {
    globalThis.blocked = 0;
    new PerformanceObserver((list) =>
      list.getEntries().forEach((e) => (globalThis.blocked = Math.max(globalThis.blocked, e.duration))),
    ).observe({ type: 'longtask', buffered: true });
    globalThis.shown = (selector, text) =>
      new Promise((done) => {
        const look = () => {
          const found = [...document.querySelectorAll(selector)];
          if (found.length && found.every((e) => e.textContent.includes(text)))
            requestAnimationFrame(() => done(performance.now()));
          else requestAnimationFrame(look);
        };
        look();
      });
    globalThis.first = globalThis.shown(wanted, '');
  }, ready);
  const devtools = await context.newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  await page.goto(`${origin}/${path.replace('{RUN}', run)}`);
  const first = await page.evaluate(() => globalThis.first);
  const { metrics } = await devtools.send('Performance.getMetrics');
  const cpu = 1000 * metrics.find((m) => m.name === 'TaskDuration').value;
  await page.evaluate(() => new Promise((done) => requestIdleCallback(done)));
  const rest = await page.evaluate(interact, {
    change: change?.replace('{RUN}', run),
    ready: change?.includes('node=') ? '[role=complementary], aside' : ready,
    changed,
  });
  await context.close();
  return { first, cpu, ...rest };
}

// interact runs in the page: it changes the view, then scrolls whatever scrolls.
async function interact({ change, ready, changed }) {
  const frame = () => new Promise((done) => requestAnimationFrame(done));
  globalThis.blocked = 0;
  let took;
  if (change) {
    const from = performance.now();
    location.hash = change;
    took = (await globalThis.shown(ready, changed)) - from;
  }
  for (const part of [...document.querySelectorAll('*')].filter(
    (e) => e.scrollHeight > e.clientHeight + 200 && getComputedStyle(e).overflowY !== 'visible',
  )) {
    for (let i = 0; i < 10; i++) {
      part.scrollTop += 400;
      await frame();
    }
  }
  await frame();
  return { change: took, blocked: globalThis.blocked };
}

function spread(values) {
  const s = [...values].sort((a, b) => a - b);
  return `${s[s.length >> 1].toFixed(0)} ms (${s[0].toFixed(0)} to ${s.at(-1).toFixed(0)} over ${s.length})`;
}
