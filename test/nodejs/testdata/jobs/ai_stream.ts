import { task, progress } from "windrow";
import { streamText } from "ai";
import { createOpenAI } from "@ai-sdk/openai";
const model = createOpenAI({ apiKey: "x", baseURL: "http://127.0.0.1:25100/v1" }).chat("m");
export default task("run", { connections: ["api"] }, async () => {
  const parts: string[] = [];
  for await (const part of streamText({ model, prompt: "hi" }).textStream) progress({ parts: parts.push(part) });
  return parts;
});
