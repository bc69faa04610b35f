// Client sockets on the host's streams.
import { Duplex } from "node:stream";
import { notSupported, Stream } from "windrow:sandbox";

const CODES = { "-9": "EHOSTUNREACH", "-10": "ECONNREFUSED", "-11": "ETIMEDOUT", "-13": "ECONNRESET" };
const TLS_ANSWER = "\x17windrow-tls ";

// The host cannot close half of a stream. So after end(), a socket reads until the server has been silent for a while.
const LINGER = 1000; // milliseconds
const LINGER_FOR_ANSWER = 30_000;

const failure = (code, message) => Object.assign(new Error(message), { code });

/** Accepts (options), (port, host) and (port, host, options), each with a callback. */
function normalizeArgs(args) {
  const callback = typeof args.at(-1) === "function" ? args.at(-1) : undefined;
  const options = { ...args.find((arg) => typeof arg === "object") };
  if (typeof args[0] !== "object") options.port = args[0];
  if (typeof args[1] === "string") options.host = args[1];
  return [options, callback];
}

class Socket extends Duplex {
  connecting = false;
  bytesRead = 0;
  bytesWritten = 0;
  #stream;
  #isReady = false; // for the user's bytes, which must never go out before TLS has started
  #heldWrite;
  #tls; // the options of a handshake that has not ended
  #tlsAnswer = "";
  #idleTimer;
  #lingerTimer;

  constructor({ allowHalfOpen = false, signal, onread } = {}) {
    super({ allowHalfOpen, signal });
    if (onread) this.on("data", (bytes) => this.#readInto(onread, bytes));
  }

  /** Passes bytes on in the caller's own buffer. */
  #readInto({ buffer, callback }, bytes) {
    const target = typeof buffer === "function" ? buffer() : buffer;
    const size = bytes.copy(target);
    if (callback(size, target) === false) this.pause();
    if (size < bytes.length) this.unshift(bytes.subarray(size));
  }

  get pending() {
    return !this.#stream || this.connecting;
  }

  get readyState() {
    if (this.connecting) return "opening";
    if (this.readable) return this.writable ? "open" : "readOnly";
    return this.writable ? "writeOnly" : "closed";
  }

  connect(...args) {
    const [{ host, port, path, localAddress, timeout }, callback] = normalizeArgs(args);
    if (path || Number.isNaN(Number(port))) throw notSupported("a socket without a TCP port");
    if (localAddress) throw notSupported("a socket with localAddress");
    if (this.#stream) throw notSupported("connecting a socket twice");
    if (callback) this.once("connect", callback);
    if (timeout) this.setTimeout(timeout);
    this.connecting = true;
    this.remotePort = Number(port);
    this.#stream = new Stream(
      { host: host || "localhost", port: this.remotePort },
      {
        opened: () => this.#opened(),
        received: (bytes) => this.#received(Buffer.from(bytes)),
        ended: () => this.#ended(),
        failed: (error) => this.destroy(failure(CODES[error.code] ?? "EACCES", error.message)),
      },
    );
    return this;
  }

  #opened() {
    this.connecting = false;
    if (this.#tls) this.#handshake();
    else this.#becomeReady();
    this.emit("connect");
    this.emit("ready");
  }

  #becomeReady() {
    const write = this.#heldWrite;
    this.#isReady = true;
    this.#heldWrite = undefined;
    write?.();
  }

  #received(bytes) {
    this.#idleTimer?.refresh();
    if (this.#lingerTimer) this.#linger();
    if (this.#tls) return this.#readHandshake(bytes);
    this.bytesRead += bytes.length;
    if (!this.push(bytes)) this.#stream.isReading = false;
  }

  #ended() {
    if (this.#tls) return this.destroy(failure("ECONNRESET", "the socket was closed during the TLS handshake"));
    this.push(null);
    this.read(0); // emits "end" even if nobody reads
  }

  /** Lets the host encrypt the socket. node:tls calls it. */
  _startTLS(options) {
    this.#tls = options;
    this.#isReady = false;
    this.encrypted = true;
    if (!this.pending) this.#handshake();
  }

  #handshake() {
    if (this.#stream.isSecure) return this.#secured(); // the connection's settings apply
    const { servername, rejectUnauthorized } = this.#tls;
    const own = ["ca", "cert", "key", "pfx", "checkServerIdentity"].find(
      (name) => this.#tls[name] ?? this.#tls.secureContext?.[name],
    );
    if (own) return this.destroy(notSupported(`the TLS option ${own} without a connection`));
    if (this.bytesRead || this.bytesWritten) return this.destroy(notSupported("STARTTLS without a connection"));
    if (/\s/.test(servername)) return this.destroy(new TypeError("servername is not a valid host name"));
    const mode = rejectUnauthorized === false ? "require" : "verify";
    this.#stream.send(Buffer.from(`\x16windrow-tls ${mode} ${servername || ""}\n`), () => {});
  }

  #readHandshake(bytes) {
    const end = bytes.indexOf("\n") + 1;
    this.#tlsAnswer += bytes.toString("utf8", 0, end || bytes.length);
    if (!TLS_ANSWER.startsWith(this.#tlsAnswer.slice(0, TLS_ANSWER.length))) {
      return this.destroy(
        failure("EPROTO", "the connection is not encrypted: set tls to verify in its extra settings"),
      );
    }
    if (!end) return;
    const answer = this.#tlsAnswer.slice(TLS_ANSWER.length, -1);
    if (answer !== "ok") return this.destroy(failure("EPROTO", `TLS: ${answer}`));
    this.#secured();
    if (end < bytes.length) process.nextTick(() => this.#received(bytes.subarray(end)));
  }

  #secured() {
    this.authorized = this.#tls.rejectUnauthorized !== false;
    this.#tls = undefined;
    this.#becomeReady();
    process.nextTick(() => {
      this.emit("secure");
      this.emit("secureConnect");
    });
  }

  _read() {
    if (this.#stream) this.#stream.isReading = true;
  }

  _write(bytes, encoding, done) {
    if (!this.#isReady) {
      this.#heldWrite = () => this._write(bytes, encoding, done);
      return;
    }
    this.#idleTimer?.refresh();
    this.bytesWritten += bytes.length;
    this.#stream.send(bytes, done);
  }

  _writev(writes, done) {
    this._write(Buffer.concat(writes.map(({ chunk }) => chunk)), "buffer", done);
  }

  _final(done) {
    this.#linger();
    done();
  }

  #linger() {
    clearTimeout(this.#lingerTimer);
    const expire = () => {
      if (this.#stream?.awaitsAnswer) return this.destroy(notSupported("a server that waits for a half-closed socket"));
      if (this.#stream?.isReading === false) return this.#linger();
      this.#stream?.close();
      this.#ended();
    };
    this.#lingerTimer = setTimeout(expire, this.#stream?.awaitsAnswer ? LINGER_FOR_ANSWER : LINGER);
  }

  _destroy(error, done) {
    this.connecting = false;
    clearTimeout(this.#idleTimer);
    clearTimeout(this.#lingerTimer);
    this.#stream?.close();
    done(error);
  }

  emit(event, ...args) {
    return event === "close" ? super.emit(event, Boolean(this.errored)) : super.emit(event, ...args);
  }

  setTimeout(milliseconds, callback) {
    clearTimeout(this.#idleTimer);
    this.timeout = milliseconds;
    this.#idleTimer =
      milliseconds && !this.destroyed
        ? setTimeout(() => this.emit("timeout"), Math.min(milliseconds, 2 ** 31 - 1))
        : undefined;
    if (callback) this[milliseconds ? "once" : "off"]("timeout", callback);
    return this;
  }
}

// The worker owns the real socket, and no socket keeps a task alive.
for (const name of ["setNoDelay", "setKeepAlive", "ref", "unref"]) {
  Socket.prototype[name] = function () {
    return this;
  };
}

const connect = (...args) => new Socket(normalizeArgs(args)[0]).connect(...args);

const isIPv4 = (text) => /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\.){4}$/.test(`${text}.`);
const isIPv6 = (text) =>
  /^[\da-f:.]+(%[\w.:-]+)?$/i.test(text) && URL.canParse(`http://[${String(text).split("%")[0]}]`);
const isIP = (text) => (isIPv4(text) ? 4 : isIPv6(text) ? 6 : 0);

export default {
  Socket,
  Stream: Socket,
  connect,
  createConnection: connect,
  isIP,
  isIPv4,
  isIPv6,
  _normalizeArgs: normalizeArgs,
};
