// Gives a node a week of work: workflows with past dates, failures of several
// causes, tasks that wait for different reasons, and people who are asked.
import { readFile } from 'node:fs/promises';
import { pack } from '../src/modules/pack.js';
import { startNode, until } from './node.mjs';

const DAY = 86_400_000;

/** sourceOf returns a Python module of this folder as a file. */
export const sourceOf = async (name) =>
  new File([await readFile(new URL(`week/${name}.py`, import.meta.url))], `${name}.py`);

/** pushPython uploads a module of this folder, with more code at its end. */
export async function pushPython(node, name, more = '') {
  const { type, body } = await pack(new File([await sourceOf(name), more], `${name}.py`));
  await node.api('PUT', `modules/${name}`, new Uint8Array(await body.arrayBuffer()), { 'Content-Type': type });
}

// Small WebAssembly modules stand for most of the work, because they are quick.
const GUESTS = { mail: 'noop', ops: 'echo', media: 'sleep' };

const WORKFLOWS = {
  'nightly-warehouse': {
    description: 'Loads the orders of the day before into the warehouse',
    tags: ['nightly', 'sales'],
    schedule: '0 2 * * *',
    tasks: {
      extract: { task: 'warehouse.extract', input: '${run.logical_date}' },
      check: {
        task: 'warehouse.check',
        kwargs: { day: '${run.logical_date}', missing: '${vars.missing}' },
        after: ['extract'],
      },
      load: {
        map: { over: '${tasks.extract.result}', do: { task: 'warehouse.load', args: ['${item}'] } },
        after: ['check'],
      },
      report: { task: 'warehouse.report', args: ['${tasks.load.result}'] },
      mail: { task: 'mail.main', after: ['report'] },
    },
  },
  'daily-digest': {
    description: 'Mails the news of the day to all subscribers',
    tags: ['mail'],
    schedule: { cron: '30 6 * * *', timezone: 'Europe/Berlin' },
    tasks: {
      articles: { task: 'ops.main', input: ['a', 'b', 'c'] },
      subscribers: { task: 'ops.main', input: 1840 },
      render: { task: 'ops.main', input: '${tasks.articles.result}' },
      send: { task: 'mail.main', after: ['render', 'subscribers'] },
    },
  },
  rates: {
    description: 'Updates the exchange rates',
    schedule: '0 * * * *',
    tasks: {
      fetch: { task: 'ops.main', input: { base: 'EUR' } },
      store: { task: 'ops.main', input: '${tasks.fetch.result}' },
    },
  },
  refunds: {
    description: 'Pays money back after a person has agreed',
    tags: ['money'],
    params: { type: 'object', properties: { customer: { type: 'string' }, amount: { type: 'number' } } },
    tasks: {
      order: { task: 'ops.main', input: '${params}' },
      approve: {
        approve: { subject: 'Refund € ${params.amount} to ${params.customer}?', timeout: '24h' },
        after: ['order'],
      },
      pay: { task: 'ops.main', input: '${params.amount}', when: 'tasks.approve.result.approved' },
    },
  },
};

// In order, because the connection uses the secret.
const SETTINGS = {
  'queues/mail': { rate_limit: '20/m' },
  'queues/imports': { paused: true },
  'pools/postgres': { slots: 8 },
  'variables/missing': { value: {}, description: 'Orders without a total, by day' },
  'variables/region': { value: 'eu' },
  'secrets/hubspot': { value: 'not a real one' },
  'connections/hubspot': { type: 'http', base_url: 'https://api.example.com', token: '${secrets.hubspot}' },
  routes: { routes: [{ match: 'ops.*', priority: 3 }] },
  'webhooks/alerts': { url: 'task:ops.main', events: ['run.failed'] },
  ...Object.fromEntries(Object.entries(WORKFLOWS).map(([name, definition]) => [`workflows/${name}`, definition])),
  'schedules/heartbeat': { every: '5m', task: 'ops.main', input: 'alive' },
  'schedules/cleanup': { cron: '0 4 * * 0', task: 'ops.main', input: 'old files' },
};

// Runs the past dates of a workflow, and returns them.
async function backfill(node, name, days) {
  const span = { start: new Date(Date.now() - days * DAY).toISOString(), end: new Date().toISOString() };
  const { logical_dates } = await node.api('POST', `workflows/${name}/backfill`, { ...span, dry_run: true });
  if (name === 'nightly-warehouse')
    await node.api('PUT', 'variables/missing', { value: { [logical_dates.at(-1).slice(0, 10)]: 217 } });
  const { id } = await node.api('POST', `workflows/${name}/backfill`, { ...span, max_active_runs: 4 });
  return id;
}

const many = (n, call) => Array.from({ length: n }, (_, i) => call(i));

const tasks = () => [
  ...many(600, (i) => ({ task: 'ops.main', input: { server: i % 12 }, labels: { region: i % 3 ? 'eu' : 'us' } })),
  ...many(40, (i) => ({ task: 'crm.sync_contact', args: [88_200 + i], labels: { customer: `acme-${i % 5}` } })),
  ...many(3, (i) => ({ task: 'billing.sync_customer', args: [4711 + i], kwargs: { token: 'hunter2' } })),
  ...many(3, (i) => ({ task: 'crm.import_file', args: [`photo-${i}.heic`] })),
  ...many(200, () => ({ task: 'mail.main', queue: 'mail' })),
  ...many(30, (i) => ({ task: 'ops.main', queue: 'imports', input: i })),
  ...many(12, (i) => ({ task: 'ops.main', queue: 'later', input: i, countdown: `${20 + i * 37}m` })),
  ...many(2, () => ({
    task: 'media.main',
    queue: 'video',
    input: 3_600_000,
    timeout: '2h',
    pool: 'postgres',
    max_deliveries: 1,
  })),
];

// Returns when the past dates have run.
async function fillWeek(node) {
  for (const [name, guest] of Object.entries(GUESTS)) await node.push(guest, {}, name);
  for (const name of ['crm', 'warehouse', 'billing']) await pushPython(node, name);
  for (const [path, body] of Object.entries(SETTINGS)) await node.api('PUT', path, body);
  const backfills = [
    await backfill(node, 'nightly-warehouse', 8),
    await backfill(node, 'daily-digest', 3),
    await backfill(node, 'rates', 1),
  ];
  await node.api('POST', 'tasks/batch', tasks());
  for (const [customer, amount] of [
    ['Ada Lovelace', 1240],
    ['Grace Hopper', 89.5],
  ])
    await node.api('POST', 'workflows/refunds/runs', { params: { customer, amount } });
  await node.api('POST', 'workflows/statements/runs', {});
  for (const day of ['2026-03-01', '2026-03-02'])
    await node.api('POST', 'workflows/reminders/runs', { logical_date: `${day}T12:00:00Z` });
  await node.api('POST', 'workflows/payments/runs?wait=2m', {});
  for (const id of backfills)
    await until(
      'the past dates have run',
      async () => (await node.api('GET', `backfills/${id}`)).state !== 'running',
      120_000,
    );
  await until(
    'the other tasks have run',
    async () =>
      (await node.api('GET', 'queues')).items.every((q) => !['default', 'crm'].includes(q.name) || q.pending === 0),
    120_000,
  );
}

/** startWeek starts a server and a worker, and fills them. */
export async function startWeek() {
  const node = await startNode('--node-id', 'n1', '--queues', 'default,crm,mail,imports,later');
  let worker;
  try {
    worker = await startNode(
      '--node-id',
      'n2',
      '--role',
      'worker',
      '--prepare-languages=false',
      '--join',
      node.raft,
      '--queues',
      'video',
    );
    await fillWeek(node);
  } catch (fault) {
    await worker?.stop();
    await node.stop();
    throw fault;
  }
  return { node, worker };
}
