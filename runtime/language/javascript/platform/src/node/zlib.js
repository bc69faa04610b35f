// gzip and deflate with pako, a port of zlib. Its state is in the task's memory, so a stream survives a durable wait.
import { Deflate, Inflate } from "pako";
import { Transform } from "node:stream";
import { addPlaceholders, compute, decode, nodeConstants, notSupported } from "windrow:sandbox";
import { withCallback } from "../callable.js";
import { piecesOf, toBuffer } from "../bytes.js";

const constants = { ...nodeConstants.zlib.constants, Z_MAX_CHUNK: Infinity }; // which JSON cannot record
const ERRORS = { 2: "Z_NEED_DICT", "-3": "Z_DATA_ERROR", "-5": "Z_BUF_ERROR" };
const EMPTY = new Uint8Array(0);

// zlib selects the header by the size of the window.
const formats = {
  Deflate: [Deflate, (bits) => bits],
  DeflateRaw: [Deflate, (bits) => -bits],
  Gzip: [Deflate, (bits) => bits + 16],
  Inflate: [Inflate, (bits) => bits],
  InflateRaw: [Inflate, (bits) => -bits],
  Gunzip: [Inflate, (bits) => bits + 16],
  Unzip: [Inflate, (bits) => bits + 32],
};

/** Returns a function that accepts bytes and a flush mode, and passes the output to emit. */
function createCodec(format, options, emit) {
  const [Engine, windowOf] = formats[format];
  const { level = -1, memLevel = 8, strategy = 0, windowBits = 15, dictionary = EMPTY, info } = options;
  if (info) throw notSupported("the option info of node:zlib");
  const start = () =>
    Object.assign(new Engine({ level, memLevel, strategy, dictionary, windowBits: windowOf(windowBits) }), {
      onData: (bytes) => emit(Buffer.from(bytes)),
    });
  let engine = start();
  return (bytes, flush) => {
    if (engine.ended && bytes[0] && windowOf(windowBits) > 15) engine = start(); // a gzip file can have several members
    engine.push(bytes, flush);
    if (engine.err) throw Object.assign(new Error(engine.msg), { code: ERRORS[engine.err], errno: engine.err });
  };
}

function convert(format, data, options = {}) {
  const chunks = [];
  let size = 0;
  const push = createCodec(format, options, (chunk) => {
    size += chunk.length;
    if (size > options.maxOutputLength)
      throw new RangeError(`Cannot create a Buffer larger than ${options.maxOutputLength} bytes`);
    chunks.push(chunk);
  });
  push(toBuffer(data), options.finishFlush ?? constants.Z_FINISH);
  return Buffer.concat(chunks);
}

function createStream(format, options = {}) {
  const push = withCallback(createCodec(format, options, (chunk) => stream.push(chunk)));
  const usualFlush = formats[format][0] === Inflate ? constants.Z_SYNC_FLUSH : constants.Z_NO_FLUSH;
  const stream = new Transform({
    transform: (bytes, _, done) => push(bytes, options.flush ?? usualFlush, done),
    flush: (done) => push(EMPTY, options.finishFlush ?? constants.Z_FINISH, done),
  });
  addPlaceholders(stream, `node:zlib.${format}`, ["close", "flush", "params", "reset"]);
  return stream;
}

function crc32(data, checksum = 0) {
  for (const piece of piecesOf(toBuffer(data))) checksum = Number(decode(compute("crc32", { checksum }, piece)));
  return checksum;
}

const zlib = { constants, ...constants, crc32 };
for (const format of Object.keys(formats)) {
  const name = format[0].toLowerCase() + format.slice(1);
  zlib[`${name}Sync`] = (data, options) => convert(format, data, options);
  zlib[name] = withCallback(zlib[`${name}Sync`]);
  zlib[`create${format}`] = (options) => createStream(format, options);
}

export default zlib;
