import { task } from "windrow";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import net from "node:net";
import { Readable } from "node:stream";

const base = "http://127.0.0.1:25100";
const post = (options) => http.request(`${base}/echo?a=1`, { method: "post", ...options });

async function read(request) {
  const [response] = await once(request, "response");
  const body = Buffer.concat(await response.toArray());
  const { link, "set-cookie": cookies } = response.headers;
  return [response.statusCode, response.complete, link, cookies, body.length, body.toString("latin1", 0, 200)];
}

const probes = {
  secure: () => read(https.get("https://secure.test/missing", { agent: new https.Agent({ keepAlive: true }) })),
  options: () => read(http.get({ host: "127.0.0.1", port: 25100, path: "/cookies" })),
  redirect: () => read(http.get(new URL("/moved", base))),
  head: () => read(post({ method: "HEAD" }).end()),
  large: () => read(http.get(`${base}/bytes?n=3000000`)),
  empty: () => read(post().end()),
  whole: () => read(post({ headers: { "Content-Type": "text/plain" } }).end("Grüße")),
  piped: () => read(Readable.from(["é", "", Buffer.alloc(900000)]).pipe(post())),
  cut: () => read(http.get(`${base}/cut`)).catch((error) => error.code),
  aborted: () => read(http.get(`${base}/slow?n=60000`, { signal: AbortSignal.timeout(20) })),
  abortedBefore: () => read(http.get(`${base}/slow`, { signal: AbortSignal.abort() })),
  timeout() {
    const request = http.get(`${base}/slow?n=60000`).setTimeout(20, () => request.destroy());
    return read(request).catch((error) => [error.code, error.message]);
  },
  many: () => Promise.all(Array.from({ length: 40 }, () => read(http.get(`${base}/slow?n=1`)))),
  injectedHeader: () => post({ headers: { a: "1\r\nb: 2" } }),
  injectedPath: () => post({ path: "/ HTTP/1.1\r\n" }),
  otherProtocol: () => https.get(base),
  onread: () =>
    new Promise((resolve) => {
      let text = "";
      const callback = (size, buffer) => {
        text += buffer.toString("latin1", 0, size);
        if (text.includes("\r\n\r\n")) resolve(text.split("\r\n")[0]);
      };
      const socket = net.connect({ host: "127.0.0.1", port: 25100, onread: { buffer: Buffer.alloc(7), callback } });
      socket.write("GET /missing HTTP/1.1\r\nHost: 127.0.0.1:25100\r\n\r\n");
    }),
};

export default task("run", { connections: ["api", "secure"], timeout: "2m" }, async () => {
  const out = {};
  for (const [name, probe] of Object.entries(probes)) {
    try {
      out[name] = await probe();
    } catch (error) {
      out[name] = error.name;
    }
  }
  return out;
});
