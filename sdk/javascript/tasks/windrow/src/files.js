// The files of a call, and its outputs. JavaScript tasks have no file system, so they are kept in a map.
import { ask, askBytes, OFFER, SHARE, SHARED } from "./host.js";
import { current } from "./current.js";

const FOLDER = "/tmp/";
const PIECE = 192 << 10; // the most bytes in one host call
const NEWLINE = 10;

/** Returns the name of a file below /tmp, for a name or an absolute path. */
function nameOf(path) {
  const name = path.startsWith(FOLDER) ? path.slice(FOLDER.length) : path;
  if (name.split("/").some((part) => part === "" || part === "." || part === "..")) {
    throw new TypeError(
      `${JSON.stringify(path)} is not a valid file name: use one such as "out.csv" or "/tmp/out.csv"`,
    );
  }
  return name;
}

/** Returns a copy of a string or of bytes. */
export function bytesOf(data) {
  if (typeof data === "string") return new TextEncoder().encode(data);
  if (data instanceof ArrayBuffer) return new Uint8Array(data.slice(0));
  if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength).slice();
  throw new TypeError("the content of a file must be a string, a typed array or an ArrayBuffer");
}

function contentOf(path) {
  const content = current().files.get(nameOf(path));
  if (!content)
    throw Object.assign(new Error(`there is no file ${JSON.stringify(path)}: add it to the files of the call`), {
      code: "ENOENT",
    });
  return content;
}

/** The files of the current task. */
export const files = {
  /** Returns the names of all files, sorted. */
  list: () => [...current().files.keys()].sort(),
  /** Returns a copy of the bytes of a file. */
  read: (name) => contentOf(name).slice(),
  /** Returns the content of a file, which must be UTF-8. */
  readText: (name) => new TextDecoder("utf-8", { fatal: true }).decode(contentOf(name)),
  /** Creates or replaces a file. It is kept if the outputs of the call select it. */
  write(name, data) {
    current().files.set(nameOf(name), bytesOf(data));
  },
};

/** Reads the stream of changes that docs/reference/abi.md describes. */
class Changes {
  #host;
  #pieces = 0;
  #unread = new Uint8Array();

  constructor(host) {
    this.#host = host;
  }

  #fill() {
    if (!this.#unread.length) this.#unread = new Uint8Array(askBytes(this.#host, SHARED, String(this.#pieces++)));
    return this.#unread.length > 0;
  }

  #take(size) {
    const taken = this.#unread.subarray(0, size);
    this.#unread = this.#unread.subarray(taken.length);
    return taken;
  }

  /** Returns the next change, or undefined at the end. */
  next() {
    const line = [];
    while (line.at(-1) !== NEWLINE) {
      if (!this.#fill()) return undefined;
      line.push(...this.#take(this.#unread.indexOf(NEWLINE) + 1 || this.#unread.length));
    }
    return JSON.parse(new TextDecoder().decode(Uint8Array.from(line)));
  }

  /** Copies the content of the change to target, or skips it if there is none. */
  content(size, target) {
    for (let done = 0; done < size;) {
      if (!this.#fill()) throw new Error("the files of the task are incomplete");
      const piece = this.#take(size - done);
      target?.set(piece, done);
      done += piece.length;
    }
  }
}

/** Adds the files of the call to a map. */
export function loadFiles(host, into) {
  const changes = new Changes(host);
  for (let change = changes.next(); change; change = changes.next()) {
    const { path, size = 0, input } = change;
    const content = input ? new Uint8Array(size) : undefined;
    changes.content(size, content);
    if (content) into.set(nameOf(path), content);
  }
}

/** Sends those files that the call keeps as outputs. */
export function offerFiles(host, all) {
  for (const [name, content] of all) {
    if (ask(host, OFFER, JSON.stringify({ path: FOLDER + name, size: content.length })) !== "true") continue;
    for (let done = 0; done < content.length; done += PIECE) ask(host, SHARE, content.subarray(done, done + PIECE));
  }
}
