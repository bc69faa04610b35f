// Stubs of HTTP APIs, S3 and a mail server. It prints their ports, which stand for 25100, 25101 and 25102 in the tasks.
import http from "node:http";
import { createInterface } from "node:readline";
import net from "node:net";
import zlib from "node:zlib";
import { createHash } from "node:crypto";
let effects = [];
const objects = new Map(),
  pause = (ms) => new Promise((r) => setTimeout(r, ms));
const md5 = (b) => createHash("md5").update(b).digest("hex");

/** Returns what S3 stores for a body in the encoding aws-chunked. */
function withoutFraming(body) {
  const start = body.indexOf("\n") + 1;
  const end = start + parseInt(body.subarray(0, start), 16);
  return Buffer.concat(end > start ? [body.subarray(start, end), withoutFraming(body.subarray(end + 2))] : []);
}

async function serve(req, res) {
  const parts = [];
  for await (const p of req) parts.push(p);
  const sent = Buffer.concat(parts),
    body = req.headers["content-encoding"] === "aws-chunked" ? withoutFraming(sent) : sent,
    url = new URL(req.url, "http://x"),
    path = url.pathname,
    n = Number(url.searchParams.get("n"));
  const json = (v) => res.setHeader("content-type", "application/json").end(JSON.stringify(v));
  if (path === "/effects") return json(effects.splice(0));
  const varies = path === "/slow" || req.headers["content-type"]?.startsWith("multipart/");
  if (!varies) effects.push(`${req.method} ${path} ${body.length} ${md5(body).slice(0, 8)}`);
  if (path.startsWith("/bucket/"))
    return req.method === "PUT"
      ? (objects.set(path, body), res.setHeader("etag", `"${md5(body)}"`).end())
      : objects.has(path)
        ? res.end(objects.get(path))
        : res.end(
            `<?xml version="1.0"?><ListBucketResult><Contents><Key>video.mp4</Key></Contents></ListBucketResult>`,
          );
  if (path === "/v1/customers")
    return json({ id: "cus_1", object: "customer", email: new URLSearchParams(String(body)).get("email") });
  if (path === "/emails") return json({ id: "mail_1" });
  if (path.startsWith("/repos/")) return json({ stargazers_count: 42 });
  if (path === "/v1/chat/completions") {
    const base = { id: "c", created: 1, model: "m" };
    if (!JSON.parse(body).stream)
      return json({
        ...base,
        choices: [{ index: 0, finish_reason: "stop", message: { role: "assistant", content: "Grüße 🌍" } }],
        usage: { prompt_tokens: 1, completion_tokens: 2 },
      });
    res.setHeader("content-type", "text/event-stream");
    for (const content of ["Grü", "ße ", "🌍"]) {
      res.write(
        `data: ${JSON.stringify({ ...base, choices: [{ index: 0, delta: { content }, finish_reason: content === "🌍" ? "stop" : null }] })}\n\n`,
      );
      await pause(200);
    }
    return res.end("data: [DONE]\n\n");
  }
  if (path === "/slow") return (await pause(n), res.end("late"));
  if (path === "/bytes") return res.setHeader("content-type", "video/mp4").end(Buffer.alloc(n, 200));
  if (path === "/cookies")
    return res
      .setHeader("set-cookie", ["a=1; Expires=Wed, 21 Oct 2037 07:28:00 GMT", "b=2"])
      .setHeader("link", ["<a>", "<b>"])
      .end();
  if (path === "/gzip") return res.setHeader("content-encoding", "gzip").end(zlib.gzipSync("plain"));
  if (path === "/moved") return res.writeHead(302, { location: "/slow?n=0" }).end();
  if (path === "/cut") return res.writeHead(200, { "content-length": 9 }).write("half", () => res.destroy());
  if (path === "/reason") return res.writeHead(n, url.searchParams.get("text")).end("body");
  if (path === "/missing") return res.writeHead(404).end();
  json({ url: req.url, host: req.headers.host, length: body.length, type: req.headers["content-type"]?.split(";")[0] });
}

function serveMail(socket) {
  let message;
  socket.write("220 x\r\n");
  createInterface({ input: socket, crlfDelay: Infinity })
    .on("error", () => {})
    .on("line", (line) => {
      if (message && line !== ".") return message.push(line);
      if (message) effects.push("MAIL " + md5(message.join("\n")));
      message = line === "DATA" ? [] : undefined;
      if (line === "QUIT") socket.end("221 bye\r\n");
      else socket.write(message ? "354 go\r\n" : "250 ok\r\n");
    });
}

const web = () => http.createServer((req, res) => serve(req, res).catch(() => res.destroy()));
for (const server of [web(), web(), net.createServer(serveMail)]) {
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  console.log(String(server.address().port));
}
