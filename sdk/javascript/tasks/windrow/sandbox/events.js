// Event, EventTarget, AbortController and DOMException.

const codes = {
  IndexSizeError: 1,
  DOMStringSizeError: 0,
  HierarchyRequestError: 3,
  WrongDocumentError: 4,
  InvalidCharacterError: 5,
  NoDataAllowedError: 0,
  NoModificationAllowedError: 7,
  NotFoundError: 8,
  NotSupportedError: 9,
  InUseAttributeError: 10,
  InvalidStateError: 11,
  SyntaxError: 12,
  InvalidModificationError: 13,
  NamespaceError: 14,
  InvalidAccessError: 15,
  ValidationError: 0,
  TypeMismatchError: 17,
  SecurityError: 18,
  NetworkError: 19,
  AbortError: 20,
  URLMismatchError: 21,
  QuotaExceededError: 22,
  TimeoutError: 23,
  InvalidNodeTypeError: 24,
  DataCloneError: 25,
};

export class DOMException extends Error {
  #name;
  constructor(message = "", name = "Error") {
    super(message);
    this.#name = typeof name === "object" ? (name.name ?? "Error") : name;
    if (name?.cause !== undefined) this.cause = name.cause;
  }
  get name() {
    return this.#name;
  }
  get code() {
    return codes[this.#name] ?? 0;
  }
}

export class Event {
  defaultPrevented = false;
  target = null;
  constructor(type, { cancelable = false } = {}) {
    this.type = String(type);
    this.cancelable = cancelable;
  }
  preventDefault() {
    this.defaultPrevented = this.cancelable;
  }
  stopImmediatePropagation() {
    this.stopped = true;
  }
}

export class CustomEvent extends Event {
  constructor(type, options = {}) {
    super(type, options);
    this.detail = options.detail ?? null;
  }
}

export class EventTarget {
  #listeners = [];
  addEventListener(type, callback, options) {
    const once = Boolean(options?.once);
    if (!callback || options?.signal?.aborted) return;
    if (this.#listeners.some((l) => l.type === type && l.callback === callback)) return;
    this.#listeners.push({ type, callback, once });
    options?.signal?.addEventListener("abort", () => this.removeEventListener(type, callback));
  }
  removeEventListener(type, callback) {
    this.#listeners = this.#listeners.filter((l) => l.type !== type || l.callback !== callback);
  }
  dispatchEvent(event) {
    event.target = event.currentTarget = this;
    if (this instanceof AbortSignal) this.onabort?.(event);
    for (const listener of this.#listeners.slice()) {
      const { type, callback, once } = listener;
      if (type !== event.type || event.stopped || !this.#listeners.includes(listener)) continue;
      if (once) this.removeEventListener(type, callback);
      if (typeof callback === "function") callback.call(this, event);
      else callback.handleEvent(event);
    }
    return !event.defaultPrevented;
  }
}

const abort = Symbol("abort");

export class AbortSignal extends EventTarget {
  aborted = false;
  reason = undefined;
  onabort = null;
  static abort(reason) {
    const signal = new AbortSignal();
    signal[abort](reason);
    return signal;
  }
  static timeout(ms) {
    const signal = new AbortSignal();
    setTimeout(
      () => signal[abort](new DOMException("The operation was aborted due to timeout", "TimeoutError")),
      ms,
    ).unref();
    return signal;
  }
  static any(signals) {
    const result = new AbortSignal();
    for (const signal of signals) {
      if (signal.aborted) return AbortSignal.abort(signal.reason);
      signal.addEventListener("abort", () => result[abort](signal.reason));
    }
    return result;
  }
  throwIfAborted() {
    if (this.aborted) throw this.reason;
  }
  [abort](reason = new DOMException("This operation was aborted", "AbortError")) {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason;
    this.dispatchEvent(new Event("abort"));
  }
}

export class AbortController {
  signal = new AbortSignal();
  abort(reason) {
    this.signal[abort](reason);
  }
}
