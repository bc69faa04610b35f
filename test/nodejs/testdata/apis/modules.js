import { task } from "windrow";
import assert from "node:assert/strict";
import node from "node:crypto";
import { EventEmitter, once } from "events";
import path from "node:path";
import querystring from "node:querystring";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { setTimeout as delay } from "node:timers/promises";
import url from "node:url";
import util from "node:util";
import zlib from "node:zlib";

const { subtle } = crypto;
const base = "http://127.0.0.1:25100";
const data = Buffer.from("Grüße ".repeat(9));
const key = Buffer.alloc(32, 1);
const iv = Buffer.alloc(12, 2);
const hex = (bytes) => Buffer.from(bytes).toString("hex");
const outcome = (run) =>
  Promise.resolve()
    .then(run)
    .catch((error) => error.name);

async function signature(algorithm) {
  const { privateKey, publicKey } = await subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const imported = await subtle.importKey("jwk", await subtle.exportKey("jwk", publicKey), algorithm, true, ["verify"]);
  const signed = await subtle.sign(algorithm, privateKey, data);
  return [
    imported.algorithm,
    signed.byteLength,
    await subtle.verify(algorithm, imported, signed, data),
    await subtle.verify(algorithm, imported, signed, key),
  ];
}

const probes = {
  buffer: () =>
    Promise.all(
      [
        () => Buffer.alloc(2).writeUInt16BE(70000),
        () => Buffer.from("xxabc").compare(Buffer.from("abc"), 0, 3, 2, 5),
        () => Buffer.from([1, 2]).readUIntBE(0, 3),
        () => Buffer.from([255, 255, 254]).readIntBE(0, 3),
        () => Buffer.from(5),
        () => Buffer.from("1z", "hex"),
      ].map(outcome),
    ),
  hashes: () =>
    ["md5", "sha1", "sha512", "sha3-256"].map((name) =>
      node.createHash(name).update("a").copy().update(Buffer.alloc(1100000)).digest("base64"),
    ),
  derive: () =>
    [
      node.createHmac("sha256", key).update(data).digest(),
      node.pbkdf2Sync("a", "b", 9, 20, "sha1"),
      node.hkdfSync("sha256", key, "a", "b", 9),
    ].map(hex),
  cipher() {
    const cipher = node.createCipheriv("aes-256-gcm", key, iv).setAAD(iv);
    return [
      cipher.update("é", "utf8", "base64"),
      cipher.update("abc", "utf8", "base64"),
      cipher.final("base64"),
      hex(cipher.getAuthTag()),
    ];
  },
  async gcm() {
    const algorithm = { name: "AES-GCM", iv };
    const secret = await subtle.importKey("raw", key, "AES-GCM", false, ["encrypt", "decrypt"]);
    const sealed = await subtle.encrypt(algorithm, secret, data);
    return [
      hex(sealed),
      hex(await subtle.decrypt(algorithm, secret, sealed)),
      await outcome(() => subtle.decrypt(algorithm, secret, data)),
    ];
  },
  ed25519() {
    const der = Buffer.concat([Buffer.from("302e020100300506032b657004220420", "hex"), key]);
    const pem = node
      .createPrivateKey({ key: der, format: "der", type: "pkcs8" })
      .export({ format: "pem", type: "pkcs8" });
    return [hex(node.sign(null, data, pem)), node.createPublicKey(pem).export({ format: "jwk" })];
  },
  ecdsa: () => signature({ name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" }),
  rsa: () =>
    Promise.all(
      ["RSA-PSS", "RSASSA-PKCS1-v1_5"].map((name) =>
        signature({
          name,
          modulusLength: 1024,
          publicExponent: new Uint8Array([1, 0, 1]),
          hash: "SHA-256",
          saltLength: 32,
        }),
      ),
    ),
  zlib: async () => [
    hex(zlib.gzipSync(data)),
    hex(zlib.inflateRawSync(zlib.deflateRawSync(data))),
    await outcome(() => zlib.gunzipSync(zlib.gzipSync(data).subarray(0, 20))),
  ],
  streams: () =>
    pipeline(Readable.from([data, data]), zlib.createGzip(), zlib.createGunzip(), async (all) =>
      hex(Buffer.concat(await Readable.from(all).toArray())),
    ),
  util: () => util.format("%s %d", "a", 1, { a: new Map([[1, [2]]]) }),
  assert: () => outcome(() => assert.deepEqual([1], ["1"])),
  paths: () => [path.join("a", "../b"), querystring.parse("a=1&a=%C3%A9"), url.parse("redis://a:b@c:1/2?x=1", true)],
  events: () =>
    Promise.all([outcome(() => once(new EventEmitter(), "x", { signal: AbortSignal.timeout(1) })), delay(20, "late")]),
  tls: async () =>
    (
      await fetch("https://secure.test/echo", { method: "POST", body: "ab", headers: { "Content-Length": "2" } })
    ).json(),
  redirect: async () => (await fetch(`${base}/moved`)).text(),
  truncated: () => outcome(async () => (await fetch(`${base}/cut`)).text()),
  upload: async () =>
    (
      await fetch(`${base}/echo`, {
        method: "PUT",
        duplex: "half",
        body: new Blob([data, new Uint8Array(900000)]).stream(),
      })
    ).json(),
  async many() {
    const responses = await Promise.all(Array.from({ length: 35 }, () => fetch(`${base}/bytes?n=300000`)));
    return Promise.all(responses.map(async (response) => (await response.arrayBuffer()).byteLength));
  },
};

export default task("run", { connections: ["api", "secure"], timeout: "2m" }, async () => {
  const out = {};
  for (const [name, probe] of Object.entries(probes)) {
    try {
      out[name] = await probe();
    } catch (error) {
      out[name] = `${error}\n${error.cause}\n${error.stack}`;
    }
  }
  return out;
});
