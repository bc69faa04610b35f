// URL, as browsers and Node.js have it.
import { FRAGMENT, PATH, percentEncode, QUERY, SPECIAL_QUERY, URLSearchParams, USER } from "./urlencode.js";
import { parseHost } from "./urlhost.js";

const ports = { "http:": "80", "https:": "443", "ws:": "80", "wss:": "443", "ftp:": "21", "file:": "" };

const isSpecial = (scheme) => Object.hasOwn(ports, scheme);
const invalid = (text) => Object.assign(new TypeError("Invalid URL"), { code: "ERR_INVALID_URL", input: text });

/** Returns the parts of a URL. The path is a list of segments, or a text if the URL has no hierarchy. */
function parse(text, base) {
  const input = text.replace(/^[\0-\x20]+|[\0-\x20]+$/g, "").replace(/[\t\n\r]/g, "");
  const [, scheme, rest] = /^([a-z][a-z0-9+.-]*:)([^]*)$/i.exec(input) ?? [undefined, undefined, input];
  const url = {
    scheme: scheme?.toLowerCase() ?? base?.scheme,
    user: "",
    password: "",
    host: null,
    port: "",
    path: [],
    query: null,
    fragment: null,
  };
  if (!url.scheme) throw invalid(text);
  const [, main, query, fragment] = /^([^?#]*)(?:\?([^#]*))?(?:#([^]*))?$/.exec(rest);
  if (url.scheme === "file:" && /^[/\\]*[a-z]\|/i.test(main))
    throw new TypeError("a drive letter with | is not supported in Windrow: use a colon");
  const special = isSpecial(url.scheme),
    slashes = special ? main.replaceAll("\\", "/") : main;
  if (query !== undefined) url.query = percentEncode(query, special ? SPECIAL_QUERY : QUERY);
  if (fragment !== undefined) url.fragment = percentEncode(fragment, FRAGMENT);
  const relative =
    !scheme ||
    (special &&
      scheme.toLowerCase() === base?.scheme &&
      !slashes.startsWith(url.scheme === "file:" ? "/" : "//") &&
      url.scheme !== "file:") ||
    (url.scheme === "file:" && base?.scheme === "file:" && !slashes.startsWith("//"));
  if (relative && base && typeof base.path === "string") {
    if (scheme || main || query !== undefined || fragment === undefined) throw invalid(text);
    return { ...base, fragment: url.fragment };
  }
  if (slashes.startsWith("//") || (special && !relative && url.scheme !== "file:")) {
    const [, authority, path] = /^\/*([^/]*)([^]*)$/.exec(
      special && url.scheme !== "file:" ? slashes : slashes.slice(2).replace(/^(?=\/)/, "\0"),
    );
    setAuthority(url, authority === "\0" ? "" : authority, special);
    url.path = segments(path, special, []);
    return url;
  }
  if (relative && base) return merge(url, base, slashes, special);
  if (url.scheme === "file:") url.host = "";
  url.path = special || slashes.startsWith("/") ? segments(slashes, special, []) : percentEncode(main);
  return url;
}

function setAuthority(url, text, special) {
  const at = text.lastIndexOf("@"),
    place = text.slice(at + 1);
  if (at >= 0) {
    const [, user, password = ""] = /^([^:]*)(?::([^]*))?$/.exec(text.slice(0, at));
    [url.user, url.password] = [percentEncode(user, USER), percentEncode(password, USER)];
  }
  const [, host, port] = /^(\[[^\]]*\]|[^:]*)(?::(\d*))?$/.exec(place) ?? [];
  if (host === undefined || (!host && (at >= 0 || port !== undefined || (special && url.scheme !== "file:"))))
    throw invalid(text);
  url.host = host ? parseHost(host, special) : "";
  if (url.scheme === "file:" && (at >= 0 || port !== undefined)) throw invalid(text);
  if (url.scheme === "file:" && url.host === "localhost") url.host = "";
  setPort(url, port);
}

function setPort(url, text = "") {
  if (Number(text) > 65535) throw invalid(text);
  url.port = text === "" || String(Number(text)) === ports[url.scheme] ? "" : String(Number(text));
}

/** Completes a URL that has no host of its own. */
function merge(url, base, path, special) {
  const { user, password, host, port } = base;
  Object.assign(url, { user, password, host, port });
  if (!path) {
    url.path = base.path;
    url.query ??= base.query;
  } else {
    url.path = segments(path, special, path.startsWith("/") ? [] : base.path.slice(0, -1));
  }
  return url;
}

/** Adds the segments of a path to those of another one, and resolves . and .. */
function segments(path, special, before) {
  const result = [...before];
  if (!path) return special ? [""] : result;
  const parts = path.replace(/^\//, "").split("/");
  parts.forEach((part, i) => {
    const last = i === parts.length - 1,
      dots = part.replace(/%2e/gi, ".");
    if (dots === "..") result.pop();
    if (dots === "." || dots === "..") return last && result.push("");
    result.push(percentEncode(part, PATH));
  });
  return result;
}

const pathOf = ({ path }) => (typeof path === "string" ? path : path.map((part) => "/" + part).join(""));

function format(url) {
  const { scheme, user, password, host, port, path, query, fragment } = url;
  const credentials = user || password ? user + (password && ":" + password) + "@" : "";
  const authority =
    host !== null
      ? "//" + credentials + host + (port && ":" + port)
      : path[0] === "" && path.length > 1 && typeof path !== "string"
        ? "/."
        : "";
  return (
    scheme + authority + pathOf(url) + (query === null ? "" : "?" + query) + (fragment === null ? "" : "#" + fragment)
  );
}

export class URL {
  #url;
  #params;
  constructor(text, base) {
    this.#url = parse(String(text).toWellFormed(), base === undefined ? undefined : parse(String(base).toWellFormed()));
  }
  static canParse(text, base) {
    return URL.parse(text, base) !== null;
  }
  static parse(text, base) {
    try {
      return new URL(text, base);
    } catch {
      return null;
    }
  }
  get href() {
    return format(this.#url);
  }
  set href(text) {
    this.#url = parse(String(text));
    this.#params?.replace(this.#url.query ?? "");
  }
  get origin() {
    const { scheme, host, port } = this.#url;
    return isSpecial(scheme) && scheme !== "file:" ? `${scheme}//${host}${port && ":" + port}` : "null";
  }
  get protocol() {
    return this.#url.scheme;
  }
  set protocol(text) {
    const scheme =
      String(text)
        .toLowerCase()
        .replace(/:[^]*$/, "") + ":";
    if (!/^[a-z][a-z0-9+.-]*:$/.test(scheme) || isSpecial(scheme) !== isSpecial(this.#url.scheme)) return;
    this.#url.scheme = scheme;
    setPort(this.#url, this.#url.port);
  }
  get username() {
    return this.#url.user;
  }
  set username(text) {
    if (this.#url.host) this.#url.user = percentEncode(String(text), USER);
  }
  get password() {
    return this.#url.password;
  }
  set password(text) {
    if (this.#url.host) this.#url.password = percentEncode(String(text), USER);
  }
  get host() {
    return (this.#url.host ?? "") + (this.#url.port && ":" + this.#url.port);
  }
  set host(text) {
    const [, host, port] = /^(\[[^\]]*\]|[^:/?#\\]*)(?::(\d+))?/.exec(String(text));
    this.hostname = host;
    if (port) this.port = port;
  }
  get hostname() {
    return this.#url.host ?? "";
  }
  set hostname(text) {
    if (typeof this.#url.path === "string") return;
    try {
      this.#url.host = parseHost(String(text), isSpecial(this.#url.scheme));
    } catch {
      // as in browsers, an invalid host changes nothing
    }
  }
  get port() {
    return this.#url.port;
  }
  set port(text) {
    const [digits] = /^\d*/.exec(String(text));
    if (this.#url.host && (digits || text === "") && Number(digits) <= 65535) setPort(this.#url, digits);
  }
  get pathname() {
    return pathOf(this.#url);
  }
  set pathname(text) {
    if (typeof this.#url.path === "string") return;
    const special = isSpecial(this.#url.scheme),
      path = String(text).replaceAll("?", "%3F").replaceAll("#", "%23");
    this.#url.path = segments(special ? path.replaceAll("\\", "/") : path, special, []);
  }
  get search() {
    return this.#url.query ? "?" + this.#url.query : "";
  }
  set search(text) {
    const query = String(text).replace(/^\?/, "");
    this.#url.query = query
      ? percentEncode(query.replaceAll("#", "%23"), isSpecial(this.#url.scheme) ? SPECIAL_QUERY : QUERY)
      : null;
    this.#params?.replace(query);
  }
  get searchParams() {
    if (!this.#params) {
      this.#params = new URLSearchParams(this.#url.query ?? "");
      this.#params.watch(() => (this.#url.query = String(this.#params) || null));
    }
    return this.#params;
  }
  get hash() {
    return this.#url.fragment ? "#" + this.#url.fragment : "";
  }
  set hash(text) {
    this.#url.fragment = text ? percentEncode(String(text).replace(/^#/, ""), FRAGMENT) : null;
  }
  toString() {
    return this.href;
  }
  toJSON() {
    return this.href;
  }
}
