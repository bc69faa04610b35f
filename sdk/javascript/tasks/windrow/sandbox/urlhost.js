// The host of a URL: a domain, an IPv4 or an IPv6 address.
import { percentDecode, percentEncode } from "./urlencode.js";

const invalid = () => new TypeError("Invalid URL");

/** Returns the normal form of a host. Only special schemes, such as https, have domains and IPv4 addresses. */
export function parseHost(text, special) {
  if (text.startsWith("[")) {
    if (!text.endsWith("]")) throw invalid();
    return "[" + formatIPv6(parseIPv6(text.slice(1, -1))) + "]";
  }
  if (!special) {
    if (/[\0\t\n\r #/:<>?@[\\\]^|]/.test(text)) throw invalid();
    return percentEncode(text);
  }
  const domain = toASCII(percentDecode(text));
  if (!domain || /[\0-\x20#%/:<>?@[\\\]^|\x7f]/.test(domain)) throw invalid();
  const last = domain.replace(/\.$/, "").split(".").at(-1);
  return /^(\d+|0x[0-9a-f]*)$/i.test(last) ? formatIPv4(domain) : domain;
}

function formatIPv4(text) {
  const parts = text.replace(/\.$/, "").split(".");
  if (parts.length > 4) throw invalid();
  const numbers = parts.map((part) => {
    const base = /^0x/i.test(part) ? 16 : part.length > 1 && part[0] === "0" ? 8 : 10;
    const digits = base === 16 ? part.slice(2) || "0" : part;
    if (!(base === 16 ? /^[0-9a-f]+$/i : base === 8 ? /^[0-7]+$/ : /^\d+$/).test(digits)) throw invalid();
    return parseInt(digits, base);
  });
  const last = numbers.pop();
  if (numbers.some((n) => n > 255) || last >= 256 ** (4 - numbers.length)) throw invalid();
  const address = numbers.reduce((sum, n, i) => sum + n * 256 ** (3 - i), last);
  return [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join(".");
}

function parseIPv6(text) {
  const halves = text.split("::");
  if (halves.length > 2) throw invalid();
  const [before, after] = halves.map((half, i) => pieces(half, i === halves.length - 1));
  if (after === undefined ? before.length !== 8 : before.length + after.length > 7) throw invalid();
  return after === undefined ? before : [...before, ...new Array(8 - before.length - after.length).fill(0), ...after];
}

function pieces(half, last) {
  if (!half) return [];
  const parts = half.split(":"),
    result = [];
  parts.forEach((part, i) => {
    if (last && i === parts.length - 1 && part.includes(".")) {
      if (!/^(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)){3}$/.test(part)) throw invalid();
      const [a, b, c, d] = part.split(".").map(Number);
      result.push(a * 256 + b, c * 256 + d);
    } else {
      if (!/^[0-9a-f]{1,4}$/i.test(part)) throw invalid();
      result.push(parseInt(part, 16));
    }
  });
  return result;
}

function formatIPv6(address) {
  let start = -1,
    length = 1; // the longest run of zeros, if it has at least two
  for (let i = 0; i < 8; i++) {
    let n = 0;
    while (address[i + n] === 0) n++;
    if (n > length) [start, length] = [i, n];
  }
  const text = (list) => list.map((n) => n.toString(16)).join(":");
  return start < 0 ? text(address) : text(address.slice(0, start)) + "::" + text(address.slice(start + length));
}

/** Encodes a domain with characters beyond ASCII. */
function toASCII(domain) {
  if (/^[\0-\x7f]*$/.test(domain)) return domain.toLowerCase();
  const labels = domain
    .normalize("NFKC")
    .toLowerCase()
    .normalize("NFC")
    .replace(/[\u3002\uff0e\uff61]/g, ".")
    .replace(/\u00ad/g, "")
    .split(".");
  return labels.map((label) => (/^[\0-\x7f]*$/.test(label) ? label : "xn--" + punycode(label))).join(".");
}

// RFC 3492
function punycode(label) {
  const input = Array.from(label, (c) => c.codePointAt(0));
  let output = input
    .filter((c) => c < 128)
    .map((c) => String.fromCharCode(c))
    .join("");
  const basic = output.length;
  let handled = basic,
    n = 128,
    delta = 0,
    bias = 72;
  if (basic) output += "-";
  while (handled < input.length) {
    const next = Math.min(...input.filter((c) => c >= n));
    delta += (next - n) * (handled + 1);
    n = next;
    for (const c of input) {
      if (c < n) delta++;
      if (c !== n) continue;
      let q = delta;
      for (let k = 36; ; k += 36) {
        const t = Math.min(Math.max(k - bias, 1), 26);
        if (q < t) break;
        output += digit(t + ((q - t) % (36 - t)));
        q = Math.floor((q - t) / (36 - t));
      }
      output += digit(q);
      delta = handled === basic ? Math.floor(delta / 700) : Math.floor(delta / 2);
      delta += Math.floor(delta / (handled + 1));
      let k = 0;
      for (; delta > 455; k += 36) delta = Math.floor(delta / 35);
      bias = k + Math.floor((36 * delta) / (delta + 38));
      delta = 0;
      handled++;
    }
    delta++;
    n++;
  }
  return output;
}

const digit = (n) => String.fromCharCode(n < 26 ? n + 97 : n + 22);
