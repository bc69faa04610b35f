// Web Crypto, in terms of node:crypto.
import node from "node:crypto";
import { toBuffer } from "../bytes.js";

const SIGNING = ["sign", "verify"];
const DERIVING = ["deriveBits", "deriveKey"];
const ALGORITHMS = {
  HMAC: { usages: SIGNING, jwk: "HS" },
  "AES-GCM": { usages: ["encrypt", "decrypt", "wrapKey", "unwrapKey"] },
  PBKDF2: { usages: DERIVING },
  HKDF: { usages: DERIVING },
  "RSASSA-PKCS1-v1_5": { usages: SIGNING, keyType: "rsa", jwk: "RS" },
  "RSA-PSS": { usages: SIGNING, keyType: "rsa", jwk: "PS" },
  ECDSA: { usages: SIGNING, keyType: "ec" },
  Ed25519: { usages: SIGNING, keyType: "ed25519" },
};
const BLOCK_BITS = { "SHA-1": 512, "SHA-256": 512, "SHA-384": 1024, "SHA-512": 1024 };

const unsupported = (what) => new DOMException(`${what} is not supported in Windrow`, "NotSupportedError");
const toArrayBuffer = (bytes) => new Uint8Array(bytes).buffer;

/** Returns the standard spelling of an algorithm's name, which is a key of known. */
function nameOf(algorithm, known = ALGORITHMS) {
  const given = algorithm.name ?? algorithm;
  const name = Object.keys(known).find((name) => name.toLowerCase() === given.toLowerCase());
  if (!name) throw unsupported(`the algorithm ${given}`);
  return name;
}
const hashOf = (algorithm) => nameOf(algorithm.hash, BLOCK_BITS);

function failingAs(name, run) {
  try {
    return run();
  } catch (cause) {
    throw cause instanceof DOMException ? cause : new DOMException(cause.message, { name, cause });
  }
}

const keyObjects = new WeakMap();

class CryptoKey {
  constructor(object, algorithm, extractable, usages) {
    const allowed = { public: ["verify"], private: ["sign"] }[object.type] ?? ALGORITHMS[nameOf(algorithm)].usages;
    if (usages.some((usage) => !allowed.includes(usage)) || (!usages.length && object.type !== "public")) {
      throw new DOMException("Unsupported key usage", "SyntaxError");
    }
    keyObjects.set(this, object);
    Object.assign(this, {
      type: object.type,
      extractable,
      algorithm: describe(object, algorithm),
      usages: [...usages],
    });
    Object.freeze(this);
  }
  get [Symbol.toStringTag]() {
    return "CryptoKey";
  }
}

/** Returns the algorithm of a CryptoKey, and checks that the key fits it. */
function describe(object, algorithm) {
  const name = nameOf(algorithm);
  const length = object.symmetricKeySize * 8;
  const check = (fits) => {
    if (!fits) throw new DOMException(`the key does not fit ${name}`, "DataError");
  };
  check(object.asymmetricKeyType === ALGORITHMS[name].keyType);
  switch (object.asymmetricKeyType ?? name) {
    case "HMAC":
      check(length && length === (algorithm.length ?? length));
      return { name, hash: { name: hashOf(algorithm) }, length };
    case "AES-GCM":
      check([128, 192, 256].includes(length));
      return { name, length };
    case "ec":
      check(object.export({ format: "jwk" }).crv === algorithm.namedCurve);
      return { name, namedCurve: algorithm.namedCurve };
    case "rsa": {
      const publicExponent = new Uint8Array(Buffer.from(object.export({ format: "jwk" }).e, "base64url"));
      return {
        name,
        modulusLength: object.asymmetricKeyDetails.modulusLength,
        publicExponent,
        hash: { name: hashOf(algorithm) },
      };
    }
  }
  return { name };
}

/** Returns the KeyObject of a key that allows this use. */
function use(key, algorithm, usage) {
  if (key.algorithm.name === nameOf(algorithm) && key.usages.includes(usage)) return keyObjects.get(key);
  throw new DOMException("The requested operation is not valid for the provided key", "InvalidAccessError");
}

function readKey(format, data, algorithm) {
  if (format === "spki") return node.createPublicKey({ key: data, format: "der" });
  if (format === "pkcs8") return node.createPrivateKey({ key: data, format: "der" });
  if (format === "jwk" && data.kty === "oct") return node.createSecretKey(data.k, "base64url");
  if (format === "jwk") return (data.d ? node.createPrivateKey : node.createPublicKey)({ key: data, format });
  if (format !== "raw") throw unsupported(`the key format ${format}`);
  const part = (start, end) => toBuffer(data).toString("base64url", start, end);
  const middle = (data.byteLength + 1) / 2;
  if (nameOf(algorithm) === "Ed25519") return readKey("jwk", { kty: "OKP", crv: "Ed25519", x: part() });
  if (nameOf(algorithm) === "ECDSA")
    return readKey("jwk", { kty: "EC", crv: algorithm.namedCurve, x: part(1, middle), y: part(middle) });
  return node.createSecretKey(data);
}

function jwkAlgorithm({ name, hash, length }) {
  if (hash) return ALGORITHMS[name].jwk + hash.name.slice("SHA-".length);
  return { "AES-GCM": `A${length}GCM`, Ed25519: name }[name];
}

function signatureArguments(algorithm, key, usage, data) {
  const options = { key: use(key, algorithm, usage), dsaEncoding: "ieee-p1363" };
  const { name, hash } = key.algorithm;
  if (name === "RSA-PSS")
    Object.assign(options, { padding: node.constants.RSA_PKCS1_PSS_PADDING, saltLength: algorithm.saltLength });
  return [name === "ECDSA" ? hashOf(algorithm) : hash?.name, data, options];
}

const hmac = (hash, data, { key }) => node.createHmac(hash, key).update(data).digest();

/** Unlike node:crypto, Web Crypto accepts no strings as data. */
function requireBinary(...values) {
  if (values.some((value) => typeof value === "string"))
    throw new TypeError("the data must be an ArrayBuffer or a view of one: encode a string with TextEncoder");
}

function startGCM(create, { iv, additionalData = "", tagLength = 128 }, object) {
  return create(`aes-${object.symmetricKeySize * 8}-gcm`, object, iv, { authTagLength: tagLength / 8 }).setAAD(
    additionalData,
  );
}

function derive(algorithm, object, bits) {
  const { salt, info, iterations } = algorithm;
  requireBinary(salt, info);
  if (nameOf(algorithm) === "HKDF") return node.hkdfSync(hashOf(algorithm), object, salt, info, bits / 8);
  return toArrayBuffer(node.pbkdf2Sync(object.export(), salt, iterations, bits / 8, hashOf(algorithm)));
}

const secretBits = (algorithm) => algorithm.length ?? BLOCK_BITS[hashOf(algorithm)];

const subtle = {
  async digest(algorithm, data) {
    requireBinary(data);
    return toArrayBuffer(node.hash(nameOf(algorithm, BLOCK_BITS), data, "buffer"));
  },

  async generateKey(algorithm, extractable, usages) {
    const { keyType } = ALGORITHMS[nameOf(algorithm)];
    if (!keyType)
      return subtle.importKey("raw", node.randomBytes(secretBits(algorithm) / 8), algorithm, extractable, usages);
    const publicExponent = algorithm.publicExponent?.reduce((sum, byte) => sum * 256 + byte, 0);
    const { publicKey, privateKey } = node.generateKeyPairSync(keyType, { ...algorithm, publicExponent });
    const except = (other) => usages.filter((usage) => usage !== other);
    return {
      publicKey: new CryptoKey(publicKey, algorithm, true, except("sign")),
      privateKey: new CryptoKey(privateKey, algorithm, extractable, except("verify")),
    };
  },

  async importKey(format, data, algorithm, extractable, usages) {
    requireBinary(data);
    const key = new CryptoKey(
      failingAs("DataError", () => readKey(format, data, algorithm)),
      algorithm,
      extractable,
      usages,
    );
    if (format !== "jwk") return key;
    const forbidsUse =
      (data.ext === false && extractable) || usages.some((usage) => data.key_ops?.includes(usage) === false);
    const hasOtherHash = key.algorithm.hash && data.alg && data.alg !== jwkAlgorithm(key.algorithm);
    if (forbidsUse || hasOtherHash) throw new DOMException("the JWK does not allow this use", "DataError");
    return key;
  },

  async exportKey(format, key) {
    if (!key.extractable) throw new DOMException("key is not extractable", "InvalidAccessError");
    const object = keyObjects.get(key);
    if (format === { secret: "raw", public: "spki", private: "pkcs8" }[key.type])
      return toArrayBuffer(object.export({ format: "der", type: format }));
    const jwk = object.export({ format: "jwk" });
    const alg = jwkAlgorithm(key.algorithm);
    if (format === "jwk") return { key_ops: [...key.usages], ext: true, ...jwk, ...(alg && { alg }) };
    if (format !== "raw" || key.type !== "public" || !jwk.x) throw unsupported(`exporting this key as ${format}`);
    const x = Buffer.from(jwk.x, "base64url");
    return toArrayBuffer(jwk.y ? [4, ...x, ...Buffer.from(jwk.y, "base64url")] : x); // 4 marks an uncompressed point
  },

  async sign(algorithm, key, data) {
    requireBinary(data);
    const args = signatureArguments(algorithm, key, "sign", data);
    return toArrayBuffer(key.type === "secret" ? hmac(...args) : node.sign(...args));
  },

  async verify(algorithm, key, signature, data) {
    requireBinary(signature, data);
    const args = signatureArguments(algorithm, key, "verify", data);
    if (key.type !== "secret") return node.verify(...args, signature);
    const expected = hmac(...args);
    return expected.length === signature.byteLength && node.timingSafeEqual(expected, signature);
  },

  async encrypt(algorithm, key, data) {
    requireBinary(data, algorithm.iv, algorithm.additionalData);
    const cipher = startGCM(node.createCipheriv, algorithm, use(key, algorithm, "encrypt"));
    return toArrayBuffer(Buffer.concat([cipher.update(data), cipher.final(), cipher.getAuthTag()]));
  },

  async decrypt(algorithm, key, data) {
    requireBinary(data, algorithm.iv, algorithm.additionalData);
    const cipher = startGCM(node.createDecipheriv, algorithm, use(key, algorithm, "decrypt"));
    const bytes = toBuffer(data);
    return failingAs("OperationError", () => {
      cipher.setAuthTag(bytes.subarray(-16));
      return toArrayBuffer(Buffer.concat([cipher.update(bytes.subarray(0, -16)), cipher.final()]));
    });
  },

  async deriveBits(algorithm, key, bits) {
    return derive(algorithm, use(key, algorithm, "deriveBits"), bits);
  },

  async deriveKey(algorithm, key, derived, extractable, usages) {
    const secret = derive(algorithm, use(key, algorithm, "deriveKey"), secretBits(derived));
    return subtle.importKey("raw", secret, derived, extractable, usages);
  },

  wrapKey: () => Promise.reject(unsupported("wrapKey")),
  unwrapKey: () => Promise.reject(unsupported("unwrapKey")),
};

export default { CryptoKey, subtle };
