// The common parts of node:crypto. Go's standard library does all cryptography; see runtime/compute.
import { Transform } from "node:stream";
import { nodeConstants, notSupported } from "windrow:sandbox";
import { encoded, piecesOf, toBuffer } from "../bytes.js";
import { withCallback, withOptionalCallback } from "../callable.js";
import { Cipher } from "../crypto/cipher.js";
import {
  compute,
  createPrivateKey,
  createPublicKey,
  createSecretKey,
  generateKeyPairSync,
  KeyObject,
  secretOf,
} from "../crypto/keys.js";

const HASHES = ["md5", "sha1", "sha224", "sha256", "sha384", "sha512", "sha3-256", "sha3-384", "sha3-512"];
const { constants } = nodeConstants.crypto;

function hashName(algorithm) {
  const name = algorithm.toLowerCase().replace(/^rsa-/, "").replace(/^sha-/, "sha");
  if (!HASHES.includes(name)) throw notSupported(`the hash ${algorithm}`);
  return name;
}

/** Receives a message through update, or as a stream. */
class Digester extends Transform {
  _transform(chunk, _, done) {
    this.update(chunk);
    done();
  }
  _flush(done) {
    done(null, this.digest?.());
  }
}

class Hash extends Digester {
  #hash;
  #state = "";
  constructor(algorithm) {
    super();
    this.#hash = hashName(algorithm);
  }
  update(data, encoding) {
    for (const piece of piecesOf(toBuffer(data, encoding))) this.#state = this.#compute("hashUpdate", piece);
    return this;
  }
  copy() {
    const copy = new Hash(this.#hash);
    copy.#state = this.#state;
    return copy;
  }
  digest(encoding) {
    const digest = this.#compute("hashDigest");
    this.#state = undefined;
    return encoded(digest, encoding);
  }
  _flush(done) {
    done(null, this.copy().digest()); // digest still works after a pipeline
  }
  #compute(name, ...inputs) {
    if (this.#state === undefined) throw new Error("Digest already called");
    return compute(name, { hash: this.#hash }, this.#state, ...inputs);
  }
}

/** Returns a stream that collects a message. methodsFor receives a function that returns it. */
function collector(methodsFor) {
  const chunks = [];
  function update(data, encoding) {
    chunks.push(Buffer.from(toBuffer(data, encoding)));
    return this;
  }
  return Object.assign(
    new Digester(),
    { update },
    methodsFor(() => Buffer.concat(chunks)),
  );
}

function createHmac(algorithm, key, options) {
  const hash = hashName(algorithm);
  const secret = secretOf(key, options?.encoding);
  let isDone = false;
  return collector((message) => ({
    digest(encoding) {
      const digest = isDone ? Buffer.alloc(0) : compute("hmac", { hash }, secret, message());
      isDone = true;
      return encoded(digest, encoding);
    },
  }));
}

function signatureOptions(
  algorithm,
  { padding = constants.RSA_PKCS1_PADDING, saltLength = constants.RSA_PSS_SALTLEN_AUTO, dsaEncoding },
) {
  const hash = hashName(algorithm ?? "sha256");
  if (![undefined, "der", "ieee-p1363"].includes(dsaEncoding))
    throw new TypeError(`the dsaEncoding ${dsaEncoding} is not valid`);
  if (padding === constants.RSA_PKCS1_PADDING) return { hash, format: dsaEncoding };
  if (padding !== constants.RSA_PKCS1_PSS_PADDING || saltLength === 0)
    throw notSupported("this padding of a signature");
  return { hash, format: "pss", length: saltLength === constants.RSA_PSS_SALTLEN_AUTO ? 0 : saltLength };
}

function checkedKey(algorithm, key) {
  if (algorithm && key.asymmetricKeyType === "ed25519") throw new Error("invalid digest: pass null for an Ed25519 key");
  return key;
}

const sign = (algorithm, data, key) =>
  compute("sign", signatureOptions(algorithm, key), checkedKey(algorithm, createPrivateKey(key)), data);
const verify = (algorithm, data, key, signature) =>
  JSON.parse(
    compute("verify", signatureOptions(algorithm, key), checkedKey(algorithm, createPublicKey(key)), data, signature),
  );

const pbkdf2Sync = (password, salt, iterations, length, hash) =>
  compute("pbkdf2", { hash: hashName(hash), iterations, length }, password, salt);
const hkdfSync = (hash, key, salt, info, length) =>
  compute("hkdf", { hash: hashName(hash), length }, secretOf(key), salt, info).buffer;

function generateKeyPair(...args) {
  const callback = args.pop();
  withCallback(generateKeyPairSync)(...args, (error, pair) => callback(error, pair?.publicKey, pair?.privateKey));
}
generateKeyPair[Symbol.for("nodejs.util.promisify.custom")] = async (...args) => generateKeyPairSync(...args);

function randomFillSync(target, offset = 0, size) {
  const unit = target.BYTES_PER_ELEMENT ?? 1;
  if (!(offset >= 0 && (offset + (size ?? 0)) * unit <= target.byteLength))
    throw new RangeError("the offset or the size is out of range");
  const bytes = toBuffer(target).subarray(offset * unit, size === undefined ? undefined : (offset + size) * unit);
  for (let at = 0; at < bytes.length; at += 65536) crypto.getRandomValues(bytes.subarray(at, at + 65536));
  return target;
}

const randomBytes = (size) => randomFillSync(Buffer.alloc(size));

function randomInt(...bounds) {
  const [min, max] = bounds.length === 1 ? [0, ...bounds] : bounds;
  const range = max - min;
  if (!bounds.every(Number.isSafeInteger) || !(range > 0 && range < 2 ** 48))
    throw new RangeError("the range of randomInt is not valid");
  for (;;) {
    const n = randomBytes(6).readUIntBE(0, 6);
    if (n < 2 ** 48 - (2 ** 48 % range)) return min + (n % range); // the rest would favour small numbers
  }
}

function timingSafeEqual(a, b) {
  if (a.byteLength === undefined || a.byteLength !== b.byteLength)
    throw new RangeError("Input buffers must have the same byte length");
  const other = toBuffer(b);
  return toBuffer(a).reduce((difference, byte, i) => difference | (byte ^ other[i]), 0) === 0;
}

export default {
  Hash,
  KeyObject,
  constants,
  getHashes: () => [...HASHES],
  createHash: (algorithm) => new Hash(algorithm),
  hash: (algorithm, data, encoding = "hex") => new Hash(algorithm).update(data).digest(encoding),
  createHmac,
  timingSafeEqual,
  pbkdf2Sync,
  pbkdf2: withCallback(pbkdf2Sync),
  hkdfSync,
  hkdf: withCallback(hkdfSync),

  createCipheriv: (...args) => new Cipher("encrypt", ...args),
  createDecipheriv: (...args) => new Cipher("decrypt", ...args),

  createPrivateKey,
  createPublicKey,
  createSecretKey,
  generateKeyPair,
  generateKeyPairSync,
  sign: withOptionalCallback(sign),
  verify: withOptionalCallback(verify),
  createSign: (algorithm) =>
    collector((message) => ({ sign: (key, encoding) => encoded(sign(algorithm, message(), key), encoding) })),
  createVerify: (algorithm) =>
    collector((message) => ({
      verify: (key, signature, encoding) =>
        verify(algorithm, message(), key, typeof signature === "string" ? Buffer.from(signature, encoding) : signature),
    })),

  randomBytes: withOptionalCallback(randomBytes),
  randomInt: withOptionalCallback(randomInt),
  randomFill: withCallback(randomFillSync),
  randomFillSync,
  randomUUID: crypto.randomUUID,
  getRandomValues: crypto.getRandomValues,
  webcrypto: crypto,
  get subtle() {
    return crypto.subtle;
  },
};
