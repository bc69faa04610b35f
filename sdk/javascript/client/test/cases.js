// Runs the cases of test/suite/cases.json. It reads them from its input, and prints the outcomes.
import { text } from "node:stream/consumers";
import { APIError, Client, TaskError, UnreachableError } from "../dist/index.js";

const camel = (name) => name.replace(/_(\w)/g, (_, letter) => letter.toUpperCase());

async function run({ servers, retry_for: retryFor, steps }, namespace) {
  const client = new Client({ servers, retryFor, namespace });
  let previous, id;
  for (const { call, args = [], options, take } of steps) {
    const given = args.map((arg) => (arg === "$" ? previous : arg === "$id" ? id : arg));
    if (options)
      given.push(
        Object.fromEntries(Object.entries(options).map(([name, value]) => [camel(name), value === "$id" ? id : value])),
      );
    const found = client[camel(call)](...given);
    previous = found[Symbol.asyncIterator] ? await items(found, take) : await found;
    id = previous?.id ?? id;
  }
  return previous;
}

async function items(found, take) {
  const all = [];
  for await (const item of found) {
    all.push(item);
    if (all.length === take) break;
  }
  return all;
}

/** Returns an error in the form of the table. */
function describe(error) {
  if (error instanceof UnreachableError) return { kind: "unreachable", unknown: error.unknown };
  if (error instanceof APIError) return { kind: "refused", ...error };
  if (error instanceof TaskError) return { kind: "failed", type: error.type };
  return { kind: "other", message: String(error?.stack ?? error) };
}

const outcomes = [];
for (const each of JSON.parse(await text(process.stdin))) {
  outcomes.push(
    await run(each, process.argv[2]).then(
      (value) => ({ value }),
      (error) => ({ error: describe(error) }),
    ),
  );
}
console.log(JSON.stringify(outcomes));
