// In all of these, the builds for browsers differ from those for Node.js, or have done so.
import { task } from "windrow";
import axios, { isAxiosError } from "axios";
import FormData from "form-data";
import { Readable } from "node:stream";

const api = axios.create({ baseURL: "http://127.0.0.1:25100" });
const codeOf = (error: unknown) => isAxiosError(error) && error.code;

export default task("run", { connections: ["api"] }, async () => {
  const form = new FormData();
  form.append("file", Buffer.alloc(5000, 200));
  return {
    form: (await api.post("/echo", form)).data,
    parameters: (await api.post("/echo", new URLSearchParams({ a: "é" }), { params: new URLSearchParams("q=1") })).data,
    upload: (await api.post("/echo", Readable.from(["abc"]))).data,
    bytes: (await api.get("/bytes?n=3", { responseType: "arraybuffer" })).data.toString("base64"),
    stream: await (await api.get("/bytes?n=1", { responseType: "stream" })).data.toArray(),
    gzip: (await api.get("/gzip")).data,
    cookies: (await api.get("/cookies")).headers["set-cookie"],
    redirect: [(await api.get("/moved")).data, await api.get("/moved", { maxRedirects: 0 }).catch(codeOf)],
    timeout: await api.get("/slow?n=60000", { timeout: 50 }).catch(codeOf),
  };
});
