import { task } from "windrow";
import OpenAI from "openai";
const client = new OpenAI({ apiKey: "x", baseURL: "http://127.0.0.1:25100/v1" });
export default task(
  "run",
  { connections: ["api"] },
  async () =>
    (await client.chat.completions.create({ model: "m", messages: [{ role: "user", content: "hi" }] })).choices[0]
      .message.content,
);
