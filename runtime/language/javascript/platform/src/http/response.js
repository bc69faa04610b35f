import { Readable } from "node:stream";

// Node.js keeps the first value of these headers, and joins the values of others.
const SINGLE = new Set(
  (
    "age authorization content-length content-type etag expires from host if-modified-since if-unmodified-since " +
    "last-modified location max-forwards proxy-authorization referer retry-after server user-agent"
  ).split(" "),
);

export class IncomingMessage extends Readable {
  aborted = false;
  complete = false;
  httpVersion = "1.1";
  headers = {};
  headersDistinct = Object.create(null);

  /** rawHeaders alternates between names and values. read asks for more of the body. */
  constructor(req, { statusCode, statusMessage, rawHeaders, read }) {
    super({ read });
    Object.assign(this, { req, socket: req.socket, statusCode, statusMessage, rawHeaders });
    for (let i = 0; i < rawHeaders.length; i += 2)
      (this.headersDistinct[rawHeaders[i].toLowerCase()] ??= []).push(rawHeaders[i + 1]);
    for (const [name, values] of Object.entries(this.headersDistinct)) {
      if (name === "set-cookie") this.headers[name] = values;
      else this.headers[name] = SINGLE.has(name) ? values[0] : values.join(", ");
    }
  }

  _destroy(error, done) {
    this.aborted = !this.complete;
    if (this.aborted) this.emit("aborted");
    this.req.destroy();
    done(this.listenerCount("error") ? error : null);
  }
}
