// Calls of the host. In a sandbox, the module _windrow carries them out; in tests, windrow/testing does.
import { HostError, SoftTimeout } from "./errors.js";

// Operations; see docs/reference/abi.md.
export const OUTPUT = 1,
  FAIL = 2,
  LOG = 3,
  PROGRESS = 4,
  REMAINING = 5,
  SPAWN = 6,
  DEFER = 7,
  REPLACE = 8,
  KEEP = 9,
  KEPT = 10;
export const CONNECT = 13,
  RECEIVE = 15,
  CLOSE = 16,
  POLL = 17,
  TRY_SEND = 18,
  DESCRIBE = 24;
export const GET = 20,
  CHANGE = 21,
  COMMIT = 22,
  DISCARD = 23,
  EMIT = 25,
  EVENTS = 26,
  SECRET = 28,
  VARIABLE = 29,
  ENV = 30,
  WAIT = 40;
export const SHARED = 38,
  SHARE = 39,
  OFFER = 45;
export const REFUSE = 42,
  RESOLVE = 43,
  CANCELLED = 44,
  COMPUTE = 47;

const SOFT = -4;

const textOf = (bytes) => new TextDecoder().decode(bytes);

/**
 * Performs an operation and returns the bytes of the answer. A host has two methods: call(operation, data) returns
 * them or the number of an error, and read() returns the message of the error.
 */
export function askBytes(host, operation, data) {
  const answer = host.call(operation, data);
  if (typeof answer !== "number") return answer;
  const message = textOf(host.read());
  if (answer === SOFT) throw new SoftTimeout("the soft time limit has passed: finish now");
  throw new HostError(answer, message || `the host refused operation ${operation} with code ${answer}`);
}

/** Performs an operation and returns the answer as text. */
export function ask(host, operation, data) {
  const answer = askBytes(host, operation, data);
  return answer.byteLength ? textOf(answer) : "";
}
