import * as streams from "web-streams-polyfill";

// node:stream and fetch ask a web stream for its state through these symbols.
const states = {
  readable: (stream) => stream._state === "readable",
  errored: (stream) => stream._state === "errored",
  disturbed: (stream) => stream._disturbed,
};
for (const [name, isIn] of Object.entries(states)) {
  Object.defineProperty(streams.ReadableStream.prototype, Symbol.for(`nodejs.stream.${name}`), {
    get() {
      return isIn(this);
    },
  });
}

const emit = (controller, chunk) => void (chunk.length && controller.enqueue(chunk));

class TextDecoderStream extends streams.TransformStream {
  constructor(label, options) {
    const decoder = new TextDecoder(label, options);
    super({
      transform: (bytes, controller) => emit(controller, decoder.decode(bytes, { stream: true })),
      flush: (controller) => emit(controller, decoder.decode()),
    });
    this.encoding = decoder.encoding;
  }
}

class TextEncoderStream extends streams.TransformStream {
  encoding = "utf-8";
  constructor() {
    const encoder = new TextEncoder();
    let half = ""; // of a surrogate pair
    super({
      transform(chunk, controller) {
        const text = half + chunk;
        half = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : "";
        emit(controller, encoder.encode(text.slice(0, text.length - half.length)));
      },
      flush: (controller) => emit(controller, encoder.encode(half)),
    });
  }
}

export default { ...streams, TextDecoderStream, TextEncoderStream };
