// Installs the globals that come from libraries. A module pays only for those that it uses.
import { install } from "./globals.js";
import { addPlaceholders, require } from "./builtins.js";
import { URL } from "./url.js";
import { URLSearchParams } from "./urlencode.js";

install({ require, URL, URLSearchParams });

// Packages recognize these by their tags. Without one, axios would send URLSearchParams as an empty object.
for (const type of [
  AbortController,
  AbortSignal,
  CustomEvent,
  DOMException,
  Event,
  EventTarget,
  TextDecoder,
  TextEncoder,
  URL,
  URLSearchParams,
]) {
  Object.defineProperty(type.prototype, Symbol.toStringTag, { value: type.name, configurable: true });
}

// Packages test for the other functions of process, so those stay undefined.
addPlaceholders(process, "process", ["abort", "chdir", "exit", "kill"]);

// The globals of each library, and the words that show that a module will probably use it.
const libraries = {
  "node:buffer": { globals: "Buffer Blob File", hints: "Buffer Blob" },
  "node:stream/web": {
    globals:
      "ReadableStream ReadableStreamDefaultReader ReadableStreamBYOBReader WritableStream TransformStream " +
      "ByteLengthQueuingStrategy CountQueuingStrategy TextDecoderStream TextEncoderStream",
    hints: "ableStream TransformStream",
  },
  "windrow:fetch": { globals: "fetch FormData Headers Request Response", hints: "fetch http Response" },
  "windrow:subtle": { globals: "CryptoKey", hints: "subtle" },
  "windrow:intl": { globals: "Intl", hints: "Intl toLocale localeCompare" },
};

for (const [library, { globals }] of Object.entries(libraries)) {
  for (const name of globals.split(" ")) {
    const set = (value) => install({ [name]: value });
    const get = () => {
      set(require(library)[name]);
      return globalThis[name];
    };
    Object.defineProperty(globalThis, name, { get, set, configurable: true });
  }
}

Object.defineProperty(crypto, "subtle", { get: () => require("windrow:subtle").subtle, configurable: true });

// The interpreter's own versions of these methods ignore their arguments.
for (const [type, ...names] of [
  [Date, "toLocaleString", "toLocaleDateString", "toLocaleTimeString"],
  [Number, "toLocaleString"],
  [BigInt, "toLocaleString"],
  [Array, "toLocaleString"],
  [String, "localeCompare", "toLocaleLowerCase", "toLocaleUpperCase"],
]) {
  for (const name of names) {
    let method;
    function value(...args) {
      method ??= require("windrow:intl").methods[type.name][name];
      return method(this, ...args);
    }
    Object.defineProperty(type.prototype, name, { value, writable: true, configurable: true });
  }
}
Object.getPrototypeOf(Uint8Array).prototype.toLocaleString = Array.prototype.toLocaleString;

/** Loads the libraries that some code mentions, so that they become part of the image. Any other costs time in each attempt that uses it. */
export function preload(code) {
  for (const [library, { hints }] of Object.entries(libraries)) {
    if (hints.split(" ").some((hint) => code.includes(hint))) require(library);
  }
}
