// Serves dist/ with made-up data, so that views can be tested and looked at
// without a node. `node test/fixture.mjs` prints its address and runs until it
// is stopped.
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as capacity from './fixture/capacity.mjs';
import * as home from './fixture/home.mjs';
import * as schedules from './fixture/schedules.mjs';
import * as settings from './fixture/settings.mjs';
import * as tasks from './fixture/tasks.mjs';
import * as workflows from './fixture/workflows.mjs';

const TYPES = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
  '.txt': 'text/plain',
};

// The same policy as in ui.go.
const source = await readFile(new URL('../ui.go', import.meta.url), 'utf8');
const policy = [...source.match(/const policy = ([^]*?)\n\n/)[1].matchAll(/"([^"]*)"/g)].map((m) => m[1]).join('');

/**
 * startFixture starts the server. An endpoint is 'METHOD path' with its answer,
 * or a function of {query, body, params} that returns it. A path can have
 * parameters such as :id. Later ones take precedence.
 */
export async function startFixture(more = {}, port = 0) {
  const calls = [];
  const endpoints = Object.entries({
    ...home.endpoints,
    ...tasks.endpoints,
    ...capacity.endpoints,
    ...workflows.endpoints,
    ...schedules.endpoints,
    ...settings.endpoints,
    ...more,
  }).reverse();
  const server = createServer(async (request, answer) => {
    const url = new URL(request.url, 'http://x');
    if (url.pathname === '/') return page(url, answer);
    if (url.pathname === '/v1/events') return events(answer);
    const chunks = [];
    for await (const c of request) chunks.push(c);
    const text = Buffer.concat(chunks).toString();
    const body = text.startsWith('{') || text.startsWith('[') ? JSON.parse(text) : text;
    const found = find(endpoints, request.method, url.pathname.replace('/v1/', ''));
    if (request.method !== 'GET')
      calls.push({ method: request.method, path: url.pathname, body, query: Object.fromEntries(url.searchParams) });
    const result =
      found &&
      (typeof found.answer === 'function'
        ? found.answer({ query: Object.fromEntries(url.searchParams), body, params: found.params })
        : found.answer);
    answer.writeHead(result === undefined ? 404 : result?.status && result?.code ? result.status : 200, {
      'Content-Type': typeof result === 'string' ? 'text/plain' : 'application/json',
    });
    answer.end(
      typeof result === 'string'
        ? result
        : JSON.stringify(
            result ?? { status: 404, title: 'Not found', detail: `${url.pathname} has no data in the fixture` },
          ),
    );
  });
  await new Promise((done) => server.listen(port, '127.0.0.1', done));
  return {
    origin: `http://127.0.0.1:${server.address().port}`,
    calls,
    /** lastChange returns the last call that is no preview, because previews can arrive at any time. */
    lastChange: () => calls.findLast((c) => !c.query.dry_run && !c.body.dry_run),
    close: () => new Promise((done) => (server.close(done), server.closeAllConnections())),
  };
}

function find(endpoints, method, path) {
  for (const [name, answer] of endpoints) {
    const [wanted, pattern] = name.split(' ');
    const match = wanted === method && path.match(new RegExp(`^${pattern.replace(/:(\w+)/g, '(?<$1>[^/]+)')}$`));
    if (match)
      return {
        answer,
        params: Object.fromEntries(Object.entries(match.groups ?? {}).map(([k, v]) => [k, decodeURIComponent(v)])),
      };
  }
  return undefined;
}

async function page(url, answer) {
  const name = url.searchParams.get('f') ?? 'index.html';
  try {
    const file = await readFile(new URL(`../dist/${name}`, import.meta.url));
    answer.writeHead(200, { 'Content-Type': TYPES[extname(name)], 'Content-Security-Policy': policy });
    answer.end(file);
  } catch {
    answer.writeHead(404).end();
  }
}

function events(answer) {
  answer.writeHead(200, { 'Content-Type': 'text/event-stream' });
  answer.write(': alive\n\n');
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  console.log((await startFixture({}, Number(process.argv[2]) || 0)).origin);
