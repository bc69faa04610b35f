import Stream from "readable-stream/lib/stream.js";
import { addPlaceholders } from "windrow:sandbox";

// The package leaves out the adapters for web streams.
Stream.Readable.fromWeb = (stream, options) => Stream.Readable.from(stream, { objectMode: false, ...options });
Stream.Readable.toWeb = (stream) => ReadableStream.from(stream);
for (const name of ["Writable", "Duplex"]) {
  const adapters = {};
  addPlaceholders(adapters, `node:stream.${name}`, ["fromWeb", "toWeb"]);
  Object.assign(Stream[name], adapters);
}

export default Stream;
