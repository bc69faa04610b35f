import Stream from "readable-stream/lib/stream.js";

// The package leaves out the adapters for web streams.
Stream.Readable.fromWeb = (stream, options) => Stream.Readable.from(stream, { objectMode: false, ...options });
Stream.Readable.toWeb = (stream) => ReadableStream.from(stream);

export default Stream;
