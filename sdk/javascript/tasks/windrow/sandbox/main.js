// Connects the SDK with its host. The interpreter calls the methods that install receives.
import "./globals.js";
import { preload } from "./web.js";
import { call, decode, exists, install, read } from "_windrow";
import { clearTimers, finishRequests, reject, settle, untilTimer } from "./timers.js";
import { importEntry, meta, resolve, source } from "./modules.js";
import { Attempt, fail } from "../src/attempt.js";
import { ask, ENV, OUTPUT, REMAINING } from "../src/host.js";
import { formatErrors } from "./inspect.js";
import { manifest } from "../src/manifest.js";
import { checkImport, optionalModules } from "./builtins.js";
import { originalPlace, readText } from "./archive.js";
import { parse } from "../src/json.js";
import { randomWarnings } from "./crypto.js";
import { requests } from "./streams.js";
import { within } from "../src/current.js";
import { restartClock } from "./globals.js";
import { tasks } from "../src/task.js";
import { mapBundles, trace } from "../src/errors.js";
import { watchRaces } from "../src/waits.js";
import "../index.js";

const host = { call, read, requests };
const MANIFEST = "/app/windrow.json";

/** Runs a function, and reports what it throws. */
function guarded(run) {
  try {
    return run() ?? 0;
  } catch (error) {
    return fail(host, error);
  }
}

/** Does once what is slow the first time, so that each attempt writes less memory. */
function warmUp() {
  const silent = { call: () => new Uint8Array(), read: () => new Uint8Array() };
  tasks.set("warm", { handler: async (fails) => (fails ? null.x : { a: [1, "b"] }), options: { params: {} } });
  for (const input of [false, true, false]) {
    const attempt = new Attempt(silent, JSON.parse(`{"task":"warm","id":"0","attempt":1,"input":${input}}`));
    settle(attempt.run(), () => attempt.idle());
  }
  tasks.delete("warm");
  within(undefined, () => {}); // the import is not part of an attempt
}

/** Imports the user's module, if it is there. The first call comes before it. */
function load() {
  if (exists(MANIFEST) !== "file") return guarded(warmUp);
  return guarded(() => {
    const { entry, env, optional_packages: optional = [] } = JSON.parse(readText(MANIFEST));
    for (const name of optional) optionalModules.add(name);
    Object.assign(process.env, env, JSON.parse(ask(host, ENV, "") || "{}"));
    preload(readText(`/app/${entry}`));
    settle(importEntry(`/app/${entry}`));
    checkImport();
    clearTimers();
  });
}

function describe() {
  const warnings = randomWarnings();
  return guarded(() => void ask(host, OUTPUT, JSON.stringify({ ...manifest(), ...(warnings.length && { warnings }) })));
}

function run() {
  restartClock();
  return guarded(() => {
    const envelope = decode(new Uint8Array(read())); // decode recognizes an ArrayBuffer by a slow exception
    const attempt = new Attempt(host, parse(envelope, "invalid_arguments"));
    const status = settle(attempt.run(), () => attempt.idle(untilTimer));
    if (status === 0) finishRequests(() => Number(ask(host, REMAINING)));
    return status;
  });
}

formatErrors(trace);
mapBundles(originalPlace);
watchRaces();
install({ load, describe, run, resolve, source, meta, reject });
