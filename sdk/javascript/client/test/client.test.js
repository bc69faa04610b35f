// Tests what the table of cases in test/suite does not: see cases.js for the others.
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import {
  APIError,
  BatchError,
  Client,
  InterruptedError,
  result,
  runResult,
  RunError,
  UnreachableError,
} from "../dist/index.js";

/** Starts a server that answers with a list of functions, and repeats the last one. */
async function serve(t, ...answers) {
  const requests = [];
  const server = createServer(async (request, response) => {
    requests.push({ method: request.method, url: request.url, headers: request.headers, body: await text(request) });
    (answers.length > 1 ? answers.shift() : answers[0])(response, request);
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return { url: `http://127.0.0.1:${server.address().port}`, requests };
}

const json =
  (body, status = 200, headers = {}) =>
  (response) =>
    response.writeHead(status, headers).end(JSON.stringify(body));

test("headers_areSent", async (t) => {
  const { url, requests } = await serve(t, json({}, 200, { "X-Windrow-Index": "41" }));
  const client = new Client({ servers: `${url}/`, token: "secret", namespace: "team" });
  await client.submit({ task: "a.main" });
  await client.answerNode("7", "check it", "ann", true);
  await client.task("a/b");
  const [submit, answer, read] = requests;
  assert.equal(submit.headers.authorization, "Bearer secret");
  assert.equal(submit.headers["x-windrow-namespace"], "team");
  assert.equal(submit.headers["idempotency-key-ttl"], "5m");
  assert.notEqual(submit.headers["idempotency-key"], answer.headers["idempotency-key"]);
  assert.equal(answer.url, "/v1/runs/7/tasks/check%20it/answer");
  assert.equal(answer.headers["x-windrow-user"], "ann");
  assert.equal(read.url, "/v1/tasks/a%2Fb?min_index=41");
  assert.equal(read.headers["idempotency-key"], undefined);
});

test("approvalsAndFailures_areDecided", async (t) => {
  const { url, requests } = await serve(t, json({}));
  const client = new Client({ servers: url });
  await client.approveNode("7", "ask");
  await client.rejectNode("7", "ask");
  await client.dismiss({ cause: "c1" });
  const answer = "/v1/runs/7/tasks/ask/answer?approved=";
  assert.deepEqual(
    requests.map((r) => r.url),
    [`${answer}true`, `${answer}false`, "/v1/tasks/dismiss"],
  );
});

test("requests_continueTheActiveTrace", async (t) => {
  const { url, requests } = await serve(t, json({}));
  const client = new Client({ servers: url });
  const name = Symbol.for("opentelemetry.js.api.1"); // as @opentelemetry/api does it
  const inject = (active, headers, { set }) =>
    ["traceparent", "baggage"].forEach((name) => set(headers, name, `${active}-${name}`));
  globalThis[name] = { context: { active: () => "now" }, propagation: { inject } };
  t.after(() => delete globalThis[name]);
  await client.cluster();
  delete globalThis[name];
  await client.cluster();
  assert.deepEqual(
    requests.map(({ headers }) => [headers.traceparent, headers.baggage]),
    [
      ["now-traceparent", undefined],
      [undefined, undefined],
    ],
  );
});

test("request_callsAnyEndpoint", async (t) => {
  const { url, requests } = await serve(t, json({ name: "mail" }), (response) => response.writeHead(204).end());
  const client = new Client({ servers: url });
  const queue = await client.request("PUT /v1/queues/{name}", { path: { name: "mail" }, body: { rate_limit: "1/s" } });
  assert.equal(queue.name, "mail");
  assert.equal(
    await client.request("DELETE /v1/modules/{name}", { path: { name: "m" }, query: { version: 2 } }),
    undefined,
  );
  assert.deepEqual(
    requests.map(({ method, url, body }) => [method, url, body]),
    [
      ["PUT", "/v1/queues/mail", '{"rate_limit":"1/s"}'],
      ["DELETE", "/v1/modules/m?version=2", ""],
    ],
  );
});

test("lists_readAllPages", async (t) => {
  const { url, requests } = await serve(
    t,
    json({ items: [{ id: "1" }], next_cursor: "a" }),
    json({ items: [], next_cursor: "b" }),
    json({ items: [{ id: "2" }] }),
  );
  const found = [];
  for await (const task of new Client({ servers: url }).tasks({ labels: { team: "a", day: "1" }, since: new Date(0) }))
    found.push(task.id);
  assert.deepEqual(found, ["1", "2"]);
  const query = "label=team%3Da&label=day%3D1&since=1970-01-01T00%3A00%3A00.000Z";
  assert.equal(requests[0].url, `/v1/tasks?${query}`);
  assert.equal(requests[2].url, `/v1/tasks?${query}&cursor=b`);
});

test("signal_endsARequestAndItsRetries", async (t) => {
  const { url } = await serve(t, () => {});
  for (const servers of [url, "http://127.0.0.1:1"]) {
    const controller = new AbortController();
    const waiting = new Client({ servers }).submit({ task: "a.main" }, { signal: controller.signal });
    controller.abort(new Error("enough"));
    await assert.rejects(waiting, /enough/);
  }
});

test("deletion_canHaveHappened", async (t) => {
  const { url } = await serve(t, (response) => response.destroy(), json({ code: "not_found" }, 404));
  const client = new Client({ servers: url });
  await client.request("DELETE /v1/pools/{name}", { path: { name: "p" } });
  await assert.rejects(client.request("DELETE /v1/pools/{name}", { path: { name: "p" } }), APIError);
});

test("messages_canArriveInPieces", async (t) => {
  const event = 'id: 7-0\r\nevent: task.success\r\ndata: {"id":"7-0",\ndata: "task":"ä.main"}\n\n';
  const { url, requests } = await serve(
    t,
    async (response) => {
      response.writeHead(200, { "X-Windrow-Index": "6" }).write(": alive\n\n");
      for (const byte of Buffer.from(event)) {
        response.write(Buffer.of(byte));
        await new Promise(setImmediate);
      }
      response.end();
    },
    (response) => response.writeHead(200).end("id: 9-0\nevent: reset\n\n"),
    json({ code: "no_leader" }, 503),
  );
  const events = new Client({ servers: url, retryFor: 0 }).events({ types: ["task.", "run."] });
  assert.deepEqual((await events.next()).value, { id: "7-0", task: "ä.main" });
  assert.deepEqual((await events.next()).value, { id: "9-0", type: "reset" });
  await assert.rejects(events.next(), (error) => error instanceof InterruptedError && error.after === "9-0");
  assert.deepEqual(
    requests.map(({ url }) => url.replace("&min_index=6", "")),
    [
      "/v1/events?type=task.%2Crun.",
      "/v1/events?type=task.%2Crun.&after=7-0",
      "/v1/events?type=task.%2Crun.&after=9-0",
    ],
  );
});

test("longBatches_areSplit", async (t) => {
  const answer = (response) => json({ ids: Array(10_000).fill("7") }, 202)(response);
  const { url, requests } = await serve(
    t,
    answer,
    json({ title: "Wrong", status: 400, code: "invalid_field", line: 2 }, 400),
  );
  const calls = Array(10_002).fill({ task: "a.main" });
  await assert.rejects(new Client({ servers: url }).submitBatch(calls, { idempotencyKey: "k" }), (error) => {
    return error instanceof BatchError && error.ids.length === 10_000 && error.cause.line === 10_002;
  });
  assert.deepEqual(
    requests.map(({ headers }) => headers["idempotency-key"]),
    ["k", "k-1"],
  );
});

test("errors_sayWhatHappened", async (t) => {
  const { url } = await serve(t, (response) => response.writeHead(418).end("<html>\nproxy</html>"));
  await assert.rejects(
    new Client({ servers: url }).cluster(),
    /HTTP status 418: the response is not from Windrow: <html>$/,
  );
  await assert.rejects(new Client({ servers: "127.0.0.1:1", retryFor: 0 }).cluster(), UnreachableError);
  await assert.rejects(new Client({ token: "a\nb" }).cluster(), TypeError);
  assert.throws(() => new Client({ servers: "http://me:secret@host" }), /use http:\/\/HOST:PORT/);
  const error = { type: "timeout", message: "too slow" };
  assert.throws(
    () => result({ id: "7", task: "a.main", state: "failure", error }),
    /^TaskError: task 7 \(a.main\): failure: timeout: too slow$/,
  );
  assert.throws(() => runResult({ id: "7", kind: "chain", state: "failed", error }), RunError);
  assert.equal(runResult({ state: "success", result: 1 }), 1);
});
