// Compares the sandbox's Buffer with that of Node.js.
import { Buffer as Ours } from "../sandbox/buffer.js";
import assert from "node:assert/strict";
import { test } from "node:test";

test("Buffer_isThatOfNode", () => {
  const texts = ["", "héllo €😀", "00ff7G", "AQID-_8", "AQI=", "\ud800x"], encodings = ["utf8", "hex", "base64", "base64url", "latin1", "utf16le", undefined];
  const bytes = [0, 1, 254, 255, 0xe2, 0x82, 104, 101];
  const results = [Ours, Buffer].map((Class) => {
    const seen = [];
    for (const text of texts) for (const encoding of encodings) {
      if (encoding === "hex" && /[^0-9a-f]/i.test(text) && text !== "00ff7G") continue;
      const made = Class.from(text, encoding);
      seen.push([...made], encodings.map((other) => made.toString(other)));
    }
    seen.push(Class.byteLength("é€😀"), Class.byteLength("AQI=", "base64"));
    const b = Class.from(bytes), c = Class.alloc(6, "ab");
    seen.push(b.readUInt16BE(1), b.readInt32LE(0), b.readDoubleBE(0), b.readUIntLE(1, 3), b.readUIntBE(1, 5), String(b.readBigUInt64LE(0)), b.readUint8(2));
    seen.push(c.writeInt16LE(-5, 1), c.write("é€", 3), c.toJSON(), c.indexOf("é"), c.includes(0xff), b.compare(c), c.equals(c.slice()), Class.concat([b, c], 10).toString("hex"));
    seen.push(b.copy(c, 4, 1), c.toString("hex"), c.fill("xyz", 1, 5).toString("latin1"), Class.isBuffer(c.subarray(1)), Class.isEncoding("UTF-8"), b.toString("hex", 2, 4));
    return seen;
  });
  assert.deepEqual(results[0], results[1]);
  assert.throws(() => Ours.from("a", "what"), /Unknown encoding/);
});
