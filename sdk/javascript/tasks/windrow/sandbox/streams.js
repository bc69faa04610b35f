// The host's streams in the event loop. node:net builds sockets on them.
import { call, now, read, sleep } from "_windrow";
import { askBytes, CLOSE, CONNECT, POLL, RECEIVE, TRY_SEND } from "../src/host.js";
import { running } from "../src/current.js";

const AGAIN = -8;
const SECURE = 1;
const POLL_CANCELLED = 0;
const POLL_SEND = 1 << 31;
const PIECE = 128 << 10; // bytes of one operation

// A durable wait closes all streams, so it must not start in the middle of a request. We do not know a stream's
// protocol. So it counts as busy from a write until the next bytes arrive, and for a moment after those.
const PATIENCE = 30_000; // milliseconds for which a write without an answer delays a wait
const QUIET = 20;

const host = { call, read };
const integers = (...values) => new Uint8Array(Int32Array.from(values).buffer);

const streams = new Set();
const holds = new Set();

/**
 * A stream to a connection or a public host. The event loop calls the methods of its listener: opened(), received(bytes),
 * ended() and failed(error). A stream that is created at import time opens in each attempt.
 */
export class Stream {
  isReading = true;
  /** The host encrypts the stream, or speaks its protocol. */
  isSecure = false;
  /** Nothing has arrived since the last write. */
  awaitsAnswer = false;
  #address;
  #listener;
  #number = 0; // until it is open
  #unsent; // { bytes, done }
  #busyUntil = Infinity;

  constructor(address, listener) {
    this.#address = address;
    this.#listener = listener;
    streams.add(this);
  }

  /** Sends bytes to an open stream. Only after done may it be called again. */
  send(bytes, done) {
    this.#unsent = { bytes, done };
    this.#flush();
  }

  close() {
    if (streams.delete(this) && this.#number) call(CLOSE, integers(this.#number));
  }

  /** The milliseconds for which a durable wait should not start. */
  get busyFor() {
    return this.#busyUntil - now();
  }

  /** Returns the answer of the host, or undefined if there is none yet or the stream has failed. */
  #ask(operation, data) {
    if (!streams.has(this)) return undefined; // another stream can have its number by now
    try {
      return askBytes(host, operation, data);
    } catch (error) {
      if (error.code === AGAIN) return undefined;
      this.close();
      this.#listener.failed(error);
    }
  }

  #open() {
    const answer = this.#ask(CONNECT, JSON.stringify({ ...this.#address, host_tls: true }));
    if (!answer) return;
    const [number, flags] = new Uint32Array(answer);
    this.#number = number;
    this.isSecure = Boolean(flags & SECURE);
    this.#busyUntil = now() + PATIENCE; // some servers speak first
    this.#listener.opened();
  }

  #flush() {
    const unsent = this.#unsent;
    while (unsent.bytes.length) {
      const piece = unsent.bytes.subarray(0, PIECE);
      const message = new Uint8Array(4 + piece.length);
      message.set(integers(this.#number));
      message.set(piece, 4);
      const answer = this.#ask(TRY_SEND, message);
      if (!answer) return;
      const [sent] = new Uint32Array(answer);
      unsent.bytes = unsent.bytes.subarray(sent);
      this.awaitsAnswer = true;
      this.#busyUntil = now() + PATIENCE;
      if (sent < piece.length) return;
    }
    this.#unsent = undefined;
    unsent.done();
  }

  #receive() {
    const bytes = this.#ask(RECEIVE, integers(this.#number, PIECE, 0));
    if (!bytes) return;
    this.awaitsAnswer = false;
    this.#busyUntil = now() + QUIET;
    if (bytes.byteLength) return this.#listener.received(bytes);
    this.isReading = false;
    this.#listener.ended();
  }

  /** Waits up to some milliseconds, and serves the streams that are ready. It returns false if none can become ready. */
  static poll(limit) {
    if (!streams.size || !running()) return false;
    const handlers = new Map(); // by what POLL waits for
    for (const stream of streams) {
      if (!stream.#number) {
        stream.#open();
        return true;
      }
      if (stream.isReading) handlers.set(stream.#number, () => stream.#receive());
      if (stream.#unsent) handlers.set(stream.#number | POLL_SEND, () => stream.#flush());
    }
    if (!handlers.size) return false;
    const milliseconds = Math.ceil(Math.min(Math.max(limit, 0), 1e9));
    const ready = new Uint8Array(askBytes(host, POLL, integers(milliseconds, ...handlers.keys(), POLL_CANCELLED)));
    [...handlers.values()].forEach((handle, i) => ready[i] && handle());
    return true;
  }
}

export const hasStreams = () => streams.size > 0;

/** Reports whether a stream is about to open, or expects the server to speak. */
export const expectsAnswer = () => hasStreams() && [...streams].some((stream) => stream.busyFor > QUIET);

/** Delays durable waits until the returned function is called. While one is delayed, hurry is called, which returns true if it has done something. */
export function holdWaits(hurry) {
  holds.add(hurry);
  return () => holds.delete(hurry);
}

const busyFor = () => Math.max(holds.size ? PATIENCE : 0, ...[...streams].map((stream) => stream.busyFor));

/** The requests that must end before a durable wait. */
export const requests = {
  areRunning: () => busyFor() > 0,
  /** Lets them continue for up to some milliseconds. */
  advance(limit) {
    if ([...holds].some((hurry) => hurry())) return;
    if (!Stream.poll(Math.min(limit, busyFor()))) sleep(Math.min(limit, QUIET));
  },
};
