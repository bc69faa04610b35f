// Keys. They are bytes in the task's memory, which each operation passes to the host.
import { compute as computeBytes, notSupported } from "windrow:sandbox";
import { toBuffer } from "../bytes.js";

/** Calls a function of runtime/compute. Its inputs are strings, binary data or keys. */
export const compute = (name, options, ...inputs) => Buffer.from(computeBytes(name, options, ...inputs.map(bytesOf)));

export const bytesOf = (input) => (input instanceof KeyObject ? materials.get(input).bytes : toBuffer(input));

const CURVES = { "P-256": "prime256v1", "P-384": "secp384r1", "P-521": "secp521r1" };
const materials = new WeakMap(); // so that logging a key does not show it

export class KeyObject {
  /** info is the host's description of an asymmetric key. */
  constructor(type, bytes, info) {
    materials.set(this, { bytes, info });
    this.type = type;
    if (!info) {
      this.symmetricKeySize = bytes.length;
      return;
    }
    this.asymmetricKeyType = info.algorithm;
    this.asymmetricKeyDetails = {
      ...(info.bits && { modulusLength: info.bits, publicExponent: BigInt(info.exponent) }),
      ...(info.curve && { namedCurve: CURVES[info.curve] }),
    };
  }

  get [Symbol.toStringTag]() {
    return "KeyObject";
  }

  equals(other) {
    return this.type === other.type && bytesOf(this).equals(bytesOf(other));
  }

  export({ format, type, cipher, passphrase } = {}) {
    const bytes = Buffer.from(bytesOf(this));
    if (cipher || passphrase) throw notSupported("encrypting a key");
    if (this.type === "secret") return format === "jwk" ? { kty: "oct", k: bytes.toString("base64url") } : bytes;
    if (format === "jwk") return JSON.parse(compute("exportKey", { format }, this));
    const der =
      type === (this.type === "public" ? "spki" : "pkcs8") ? bytes : compute("exportKey", { format: type }, this);
    if (format === "der") return der;
    if (format !== "pem") throw notSupported(`the key format ${format}`);
    const label = `${{ pkcs1: "RSA ", sec1: "EC " }[type] ?? ""}${this.type.toUpperCase()} KEY`;
    return `-----BEGIN ${label}-----\n${der.toString("base64").replace(/.{1,64}/g, "$&\n")}-----END ${label}-----\n`;
  }
}

function keyOf(type, info) {
  if (!info?.[type]) throw new TypeError(`the key is not a ${type} key`);
  return new KeyObject(
    type,
    Buffer.from(info[type], "base64"),
    type === "public" ? { ...info, private: undefined } : info,
  );
}

function describe(source) {
  const { key = source, format = "pem", encoding } = source;
  if (key instanceof KeyObject) return materials.get(key).info;
  return JSON.parse(compute("importKey", { format }, format === "jwk" ? JSON.stringify(key) : toBuffer(key, encoding)));
}

export const createPublicKey = (source) => keyOf("public", describe(source));
export const createPrivateKey = (source) => keyOf("private", describe(source));
export const createSecretKey = (data, encoding) => new KeyObject("secret", Buffer.from(toBuffer(data, encoding)));

/** Returns a copy of a secret. It refuses a public key, with which anybody could compute an HMAC. */
export function secretOf(key, encoding) {
  if (!(key instanceof KeyObject)) return Buffer.from(toBuffer(key, encoding));
  if (key.type !== "secret") throw new TypeError(`Invalid key object type ${key.type}, expected secret.`);
  return key.export();
}

export function generateKeyPairSync(type, options = {}) {
  const { modulusLength, namedCurve, publicExponent = 65537, publicKeyEncoding, privateKeyEncoding } = options;
  if (publicExponent !== 65537) throw notSupported(`the public exponent ${publicExponent}`);
  const curve = Object.keys(CURVES).find((name) => CURVES[name] === namedCurve) ?? namedCurve;
  const info = JSON.parse(compute("generateKey", { algorithm: type === "ec" ? curve : type, length: modulusLength }));
  const half = (kind, encoding) => (encoding ? keyOf(kind, info).export(encoding) : keyOf(kind, info));
  return { publicKey: half("public", publicKeyEncoding), privateKey: half("private", privateKeyEncoding) };
}
