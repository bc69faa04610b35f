// Starts a headless browser for the tests, and provides common checks.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { chromium } from 'playwright-core';

const axe = await readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const shots = process.env.WINDROW_SHOTS; // folder for screenshots

let browser;
before(async () => {
  browser = await chromium.launch({
    executablePath: process.env.CHROMIUM || '/usr/bin/chromium',
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
});
after(() => browser?.close());

// Without animations, no check can see a message or a dialog while it fades in.
export const newContext = (options) => browser.newContext({ reducedMotion: 'reduce', timezoneId: 'UTC', ...options });

/** open shows a page and records errors, warnings and requests to other hosts. */
export async function open(origin, { path = '', width = 1280, height = 800, dark = false, timezoneId = 'UTC' } = {}) {
  const context = await newContext({ viewport: { width, height }, colorScheme: dark ? 'dark' : 'light', timezoneId });
  const page = await context.newPage();
  page.setDefaultTimeout(60_000); // a busy machine can need 15 s for one view
  const faults = [];
  page.on('console', (m) => ['error', 'warning'].includes(m.type()) && faults.push(`console: ${m.text()}`));
  page.on('pageerror', (e) => faults.push(`fault: ${e}`));
  page.on('request', (r) => new URL(r.url()).origin !== origin && faults.push(`request: ${r.url()}`));
  await page.goto(`${origin}/${path}`);
  return { page, faults, close: () => context.close() };
}

/** withoutTimers drops timers of at least this many milliseconds, from the next load of the page on. */
export const withoutTimers = (page, least) =>
  page.addInitScript((limit) => {
    const later = setTimeout;
    globalThis.setTimeout = (call, ms, ...rest) => (ms >= limit ? 0 : later(call, ms, ...rest));
  }, least);

export async function accessible(page, where) {
  // evaluate works in spite of the page's Content-Security-Policy, like the
  // debugger.
  await page.evaluate(axe);
  const found = await page.evaluate(() => globalThis.axe.run({ resultTypes: ['violations'] }));
  assert.deepEqual(
    found.violations.map((v) => `${v.id}: ${v.nodes.map((n) => `${n.html} ${n.failureSummary}`).join(' | ')}`),
    [],
    where,
  );
}

export const overflows = (page) =>
  page.evaluate(() => document.documentElement.scrollWidth > document.documentElement.clientWidth);

export async function shoot(page, name) {
  if (shots) await page.screenshot({ path: join(shots, `${name}.png`) });
}

export const live = (page) => page.getByRole('status', { name: 'Connection: live' }).waitFor({ state: 'attached' });

const SIZE = { width: 1440, height: 900 };
const MODES = { light: {}, dark: { dark: true }, phone: { width: 390, height: 844 } };

/**
 * looks opens a view in light, dark and on a phone. Each must be free of axe
 * findings, errors and requests to other hosts, and not wider than the screen.
 * ready waits until the view is complete. WINDROW_SHOTS is a folder for
 * screenshots.
 */
export async function looks(origin, path, name, ready) {
  for (const [mode, options] of Object.entries(MODES)) {
    const view = await open(origin, { path, ...SIZE, ...options });
    await ready(view.page, mode);
    await shoot(view.page, `${name}-${mode}`);
    await accessible(view.page, `${name}, ${mode}`);
    assert.equal(await overflows(view.page), false, `${name} is wider than the screen: ${mode}`);
    assert.deepEqual(view.faults, [], `${name}, ${mode}`);
    await view.close();
  }
}

/**
 * tour checks many views like looks, but in one tab for each mode, which is much
 * quicker. Each view is {name: [path, ready]}.
 */
export async function tour(origin, views) {
  for (const [mode, options] of Object.entries(MODES)) {
    const { page, faults, close } = await open(origin, { ...SIZE, ...options });
    for (const [name, [path, ready]] of Object.entries(views)) {
      await page.goto(`${origin}/${path}`);
      await ready(page, mode);
      await shoot(page, `${name}-${mode}`);
      await accessible(page, `${name}, ${mode}`);
      assert.equal(await overflows(page), false, `${name} is wider than the screen: ${mode}`);
      assert.deepEqual(faults, [], `${name}, ${mode}`);
    }
    await close();
  }
}
