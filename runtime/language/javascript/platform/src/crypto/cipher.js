// AES-GCM, on a host function that takes whole messages.
import { StringDecoder } from "node:string_decoder";
import { addPlaceholders, notSupported } from "windrow:sandbox";
import { toBuffer } from "../bytes.js";
import { compute, secretOf } from "./keys.js";

const TAG_LENGTH = 16;

export class Cipher {
  #direction;
  #key;
  #nonce;
  #chunks = [];
  #additional = [];
  #tag;
  #decoder;

  /** direction is "encrypt" or "decrypt". */
  constructor(direction, algorithm, key, nonce, { authTagLength = TAG_LENGTH } = {}) {
    const bits = algorithm.match(/^aes-(128|192|256)-gcm$/i)?.[1];
    if (!bits) throw notSupported(`the cipher ${algorithm}`);
    if (authTagLength !== TAG_LENGTH) throw notSupported(`a tag of ${authTagLength} bytes`);
    this.#direction = direction;
    this.#key = secretOf(key);
    this.#nonce = Buffer.from(toBuffer(nonce));
    if (this.#key.length !== bits / 8) throw new RangeError("Invalid key length");
  }

  setAAD(data, options) {
    this.#additional.push(Buffer.from(toBuffer(data, options?.encoding)));
    return this;
  }

  setAuthTag(tag, encoding) {
    this.#tag = Buffer.from(toBuffer(tag, encoding));
    if (this.#tag.length !== TAG_LENGTH) throw notSupported(`a tag of ${this.#tag.length} bytes`);
    return this;
  }

  getAuthTag() {
    if (!this.#tag) throw new Error("Invalid state for operation getAuthTag");
    return this.#tag;
  }

  // Callers often drop the result of final, because it is empty with GCM. So each update must return its own part. GCM
  // is a stream cipher: sealing the bytes so far gives that part in both directions.
  update(data, inputEncoding, outputEncoding) {
    const chunk = Buffer.from(toBuffer(data, inputEncoding));
    this.#chunks.push(chunk);
    const output = this.#run("encrypt").subarray(-TAG_LENGTH - chunk.length, -TAG_LENGTH);
    return this.#decoderFor(outputEncoding)?.write(output) ?? Buffer.from(output);
  }

  final(outputEncoding) {
    if (this.#direction === "encrypt") this.#tag = Buffer.from(this.#run("encrypt").subarray(-TAG_LENGTH));
    else this.#run("decrypt", this.getAuthTag());
    this.#chunks = undefined;
    return this.#decoderFor(outputEncoding)?.end() ?? Buffer.alloc(0);
  }

  #decoderFor(encoding) {
    if (encoding === "base64url") throw notSupported("base64url as the output of a cipher");
    return encoding && encoding !== "buffer" ? (this.#decoder ??= new StringDecoder(encoding)) : undefined;
  }

  #run(direction, ...suffix) {
    return compute(
      direction,
      {},
      this.#key,
      this.#nonce,
      Buffer.concat([...this.#chunks, ...suffix]),
      Buffer.concat(this.#additional),
    );
  }
}

addPlaceholders(Cipher.prototype, "node:crypto.Cipher", ["end", "on", "pipe", "setAutoPadding", "write"]);
