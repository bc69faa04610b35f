// Tests the sign-in with a small OpenID Connect provider, because only a browser shows whether
// the cookies reach the node.
import assert from 'node:assert/strict';
import { createSign, generateKeyPairSync } from 'node:crypto';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { accessible, open, shoot } from './browser.mjs';
import { startNode } from './node.mjs';

/** provider signs in ann after a click on a link. */
async function provider() {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const encode = (v) => Buffer.from(JSON.stringify(v)).toString('base64url');
  let nonce = '';
  const server = createServer((request, response) => {
    const url = new URL(request.url, 'http://localhost');
    const issuer = `http://localhost:${server.address().port}`;
    const json = (body) => response.setHeader('Content-Type', 'application/json').end(JSON.stringify(body));
    if (url.pathname === '/.well-known/openid-configuration')
      return json({
        issuer,
        authorization_endpoint: `${issuer}/auth`,
        token_endpoint: `${issuer}/token`,
        jwks_uri: `${issuer}/keys`,
        id_token_signing_alg_values_supported: ['RS256'],
      });
    if (url.pathname === '/keys')
      return json({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'key', alg: 'RS256', use: 'sig' }] });
    if (url.pathname === '/auth') {
      nonce = url.searchParams.get('nonce');
      const back = `${url.searchParams.get('redirect_uri')}?code=x&state=${url.searchParams.get('state')}`;
      return response
        .setHeader('Content-Type', 'text/html')
        .end(`<!doctype html><title>Provider</title><a href="${back}">I am Ann</a>`);
    }
    const now = Math.floor(Date.now() / 1000);
    const claims = {
      iss: issuer,
      aud: 'windrow',
      sub: 'ann',
      iat: now,
      exp: now + 60,
      nonce,
      email: 'ann@example.com',
      email_verified: true,
      groups: ['sales-team'],
    };
    const text = `${encode({ alg: 'RS256', kid: 'key' })}.${encode(claims)}`;
    json({
      access_token: 'x',
      token_type: 'Bearer',
      id_token: `${text}.${createSign('RSA-SHA256').update(text).sign(privateKey, 'base64url')}`,
    });
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  return server;
}

/** nodeWithProvider starts a node at which ann can sign in. */
async function nodeWithProvider(t) {
  const server = await provider();
  t.after(() => server.close());
  const node = await startNode(
    '--auth',
    'token',
    '--oidc-issuer',
    `http://localhost:${server.address().port}`,
    '--oidc-client-id',
    'windrow',
    '--oidc-roles',
    'sales-team=developer:sales',
  );
  t.after(() => node.stop());
  return node;
}

test('people sign in, are at the same place again, and sign out', async (t) => {
  const node = await nodeWithProvider(t);
  const { page, faults, close } = await open(node.origin, { path: '#/tasks?ns=sales' });
  t.after(close);
  const button = page.getByRole('button', { name: /^Sign in with localhost/ });
  await button.waitFor();
  await shoot(page, 'signin');
  await accessible(page, 'the sign-in');
  await button.click();
  await page.getByRole('link', { name: 'I am Ann' }).click();
  const me = page.getByRole('button', { name: 'You are ann@example.com' });
  await me.waitFor();
  assert.match(page.url(), /#\/tasks\?ns=sales$/);
  faults.length = 0; // the provider, and the refused requests before
  const cookies = await page.context().cookies(node.origin);
  assert.deepEqual(
    cookies.map((c) => [c.name, c.httpOnly, c.sameSite]),
    [['windrow_session', true, 'Strict']],
  );
  await page.goto(`${node.origin}/#/tasks`);
  await page.waitForURL(/ns=sales/); // ann has no access to the default namespace
  await page.reload();
  await me.click();
  await page.getByRole('menuitem', { name: 'developer in sales' }).waitFor();
  await shoot(page, 'signed-in');
  assert.deepEqual(faults, []);
  await page.getByRole('menuitem', { name: 'Sign out' }).click();
  await button.waitFor();
  assert.deepEqual(await page.context().cookies(node.origin), []);
});

test('people confirm the sign-in of the command line', async (t) => {
  const node = await nodeWithProvider(t);
  const program = createServer((request, response) => response.end('done'));
  await new Promise((done) => program.listen(0, '127.0.0.1', done));
  t.after(() => (program.close(), program.closeAllConnections()));
  const { port } = program.address();
  const { page, close } = await open(node.origin, {
    path: `signin?port=${port}&state=mine&token_sha256=${'0'.repeat(64)}`,
  });
  t.after(close);
  await page.getByRole('link', { name: 'I am Ann' }).click();
  await page.getByText('You are signed in as ann@example.com').waitFor();
  await accessible(page, 'the page for the code');
  await shoot(page, 'signin-code');
  await page.getByRole('textbox', { name: 'Code' }).fill('204816');
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.waitForURL(new RegExp(`^http://127.0.0.1:${port}/\\?code=\\w+&state=mine$`)); // the policy of the page allows it
});
