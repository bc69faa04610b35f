// TestRecipes puts the code of docs/guides/recipes.md before this file.
import assert from "node:assert/strict";
import pg from "pg";

const [sdk, server, connectionString, createTable] = process.argv.slice(2);
const client = new (await import(sdk)).Client({ servers: [server] });
const countTasks = async () => (await client.request("GET /v1/tasks")).items.length;

const payload = JSON.stringify({ id: "evt_1", object: "event", type: "paid", data: { object: { id: "in_1" } } });
for (const [secret, status, tasks] of [
  ["wrong", 400, 0],
  ["right", 204, 1],
  ["right", 204, 1],
]) {
  const headers = { "stripe-signature": Stripe.webhooks.generateTestHeaderString({ payload, secret }) };
  const response = await receiveWebhook(
    client,
    "right",
    new Request(server, { method: "POST", headers, body: payload }),
  );
  assert.deepEqual([response.status, await countTasks()], [status, tasks]);
}

const db = new pg.Client({ connectionString, ssl: { rejectUnauthorized: false } });
await db.connect();
await db.query(createTable);
for (const end of ["rollback", "commit"]) {
  await db.query("begin");
  await enqueue(db, { task: "shop.handle", input: end });
  await db.query(end);
}
await relay(client, { query: (sql) => (sql.startsWith("delete") ? Promise.reject("a crash") : db.query(sql)) });
await relay(client, db);
assert.deepEqual([await countTasks(), (await db.query("select from outbox")).rowCount], [2, 0]);
await db.end();
