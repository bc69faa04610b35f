import { backoff, type Answer, type Connection, type Request, sleep } from "./connection.js";
import { APIError, InterruptedError, UnreachableError } from "./errors.js";

/** A server-sent event. */
export interface Message {
  id: string;
  type: string;
  data: string;
}

/** Three heartbeats. A connection that is silent for longer is broken. */
const silence = 45_000;

/**
 * Yields the messages of an event stream. After a broken connection, it continues with the next message, if necessary from
 * another server.
 */
export async function* messages(
  connection: Connection,
  request: Request,
  after = "",
): AsyncGenerator<Message, void, undefined> {
  let hasBegun = false;
  for (let round = 0; ; round++) {
    const before = after;
    let answer: Answer;
    try {
      answer = await connection.send({
        ...request,
        query: { ...request.query, after },
        accept: "text/event-stream",
        stream: true,
      });
    } catch (error) {
      const isUnreachable = error instanceof UnreachableError || (error instanceof APIError && error.status >= 502);
      throw hasBegun && isUnreachable ? new InterruptedError(after, error) : error;
    }
    hasBegun = true;
    // Remember the position, or the events after a connection that breaks before the first one would be lost.
    const index = Number(answer.response.headers.get("X-Windrow-Index"));
    if (!after && index && request.path === "/v1/events") after = `${index - 1}-${2 ** 32 - 1}`;
    for await (const message of read(answer)) {
      if (message.id) after = message.id;
      yield message;
    }
    request.signal?.throwIfAborted();
    if (after !== before) round = 0;
    await sleep(backoff(round), request.signal);
  }
}

/** Yields the messages of one connection, until it breaks. */
async function* read({ response, limit }: Answer): AsyncGenerator<Message, void, undefined> {
  const reader = response.body!.getReader();
  const decoder = new TextDecoder();
  let text = "";
  let message: Message = { id: "", type: "", data: "" };
  try {
    for (;;) {
      limit.restart(silence);
      const { done, value } = await reader.read().catch(() => ({ done: true, value: undefined }));
      if (done) return;
      text += decoder.decode(value, { stream: true });
      const lines = text.split("\n");
      text = lines.pop()!;
      for (const line of lines) {
        if (line === "" || line === "\r") {
          if (message.type || message.data) yield message;
          message = { id: "", type: "", data: "" };
        } else {
          add(message, line);
        }
      }
    }
  } finally {
    limit.clear();
    await reader.cancel().catch(() => {}); // the connection is broken
  }
}

function add(message: Message, line: string): void {
  const [, field, value] = /^(\w*):? ?(.*?)\r?$/.exec(line) ?? [];
  if (field === "id") message.id = value!;
  if (field === "event") message.type = value!;
  if (field === "data") message.data += (message.data && "\n") + value;
}
