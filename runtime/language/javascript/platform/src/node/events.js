import EventEmitter from "events/";
import { notSupported } from "windrow:sandbox";

const { init, once } = EventEmitter;

function refuseCapture(isWanted) {
  if (isWanted) throw notSupported("the option captureRejections");
}

Object.defineProperty(EventEmitter, "captureRejections", { get: () => false, set: refuseCapture, enumerable: true });
EventEmitter.init = function (options) {
  refuseCapture(options?.captureRejections);
  init.call(this);
};

EventEmitter.captureRejectionSymbol = Symbol.for("nodejs.rejection");

// The package ignores the signal.
EventEmitter.once = (emitter, name, { signal } = {}) =>
  new Promise((resolve, reject) => {
    const abort = () =>
      reject(new DOMException("The operation was aborted", { name: "AbortError", cause: signal.reason }));
    if (signal?.aborted) return abort();
    signal?.addEventListener("abort", abort);
    once(emitter, name)
      .then(resolve, reject)
      .finally(() => signal?.removeEventListener("abort", abort));
  });

EventEmitter.addAbortListener = (signal, listener) => {
  if (signal.aborted) queueMicrotask(listener);
  else signal.addEventListener("abort", listener, { once: true });
  return { [Symbol.dispose]: () => signal.removeEventListener("abort", listener) };
};

// Our EventTarget has no limit.
EventEmitter.getMaxListeners = (target) => target.getMaxListeners?.() ?? Infinity;
EventEmitter.setMaxListeners = (limit, ...targets) => {
  if (!targets.length) EventEmitter.defaultMaxListeners = limit;
  for (const target of targets) target.setMaxListeners?.(limit);
};

export default EventEmitter;
