import { http, sleep, task } from "windrow";
import assert from "node:assert/strict";
import { createHash, generateKeyPairSync, sign, verify } from "node:crypto";
import { existsSync } from "node:fs";

const echo = task("echo", (value) => value);
const returnsMap = task("map", () => ({ byId: new Map() }));
const swallows = task("swallows", () => {
  try {
    return existsSync("/etc/hosts");
  } catch {
    return false;
  }
});

const forgets = task("forgets", { connections: ["secure"] }, () => {
  setImmediate(() => fetch("http://secure/first").then(() => fetch("http://secure/second")));
});
const givesUp = task("gives-up", { connections: ["secure"] }, () => void fetch("http://secure/slow?n=3600000"));

task("run", { connections: ["v1", "secure"], timeout: "1m" }, async () => {
  // Keys and hashes survive replays and snapshots.
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const signature = sign("sha256", Buffer.from("a"), privateKey);
  const hash = createHash("md5").update("a");
  for (let i = 0; i < 5; i++) await sleep("1ms");
  assert.ok(verify("sha256", Buffer.from("a"), publicKey, signature));
  assert.equal(hash.update("b").digest("hex"), createHash("md5").update("ab").digest("hex"));

  // A wait cuts off neither a request nor an unread body.
  const [slow] = await Promise.all([fetch("http://secure/slow?n=200"), echo.delay(1).get()]);
  const large = await fetch("http://secure/bytes?n=1000000");
  await echo.delay(1).get();
  assert.equal(await slow.text(), "late");
  assert.equal((await large.arrayBuffer()).byteLength, 1000000);

  await assert.rejects(http("v1")("https://other.example/x", { method: "DELETE" }), /outside the connection/);
  for (const target of ["/items?a=1", "http://127.0.0.1:25100/v1/items?a=1"]) {
    assert.equal((await (await http("v1")(target)).json()).url, "/v1/items?a=1");
  }

  // A request goes out even if nobody awaits it, but does not keep the task from ending.
  await forgets.delay().get();
  assert.match(await (await fetch("http://secure/effects")).text(), /first.*second/);
  await givesUp.delay().get();

  await assert.rejects(echo.delay(2 ** 60).get(), /would round/);
  assert.throws(() => RegExp.$1, /RegExp.\$1 is not supported/);
  assert.throws(() => (process.env.TZ = "Asia/Tokyo"), /TZ is not supported/);
  assert.throws(() => process.exit(), /process.exit is not supported/);
  assert.throws(() => echo.delay(new Response()), /a Response cannot/);
  assert.throws(() => echo.delay([new Set()]), /a Set cannot/);
  await assert.rejects(returnsMap.delay().get(), /a Map cannot/);
  await assert.rejects(swallows.delay().get(), /node:fs.existsSync is not supported/);
  assert.throws(() => new Date().toLocaleString("th-TH"), /not supported/);
  assert.throws(() => (1).toLocaleString("en", { notation: "compact" }), /not supported/);
});
