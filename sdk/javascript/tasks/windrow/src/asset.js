// Assets: data that some workflows produce and others wait for.
import { ask, EMIT, EVENTS } from "./host.js";
import { parse, stringify } from "./json.js";
import { current } from "./current.js";

/** Reports a change of an asset, which starts the workflows that wait for it. */
export function emit(asset, extra = null) {
  ask(current().host, EMIT, stringify({ asset, extra }));
}

/** Returns the newest 100 events of an asset, oldest first. */
export function assetEvents(asset) {
  return parse(ask(current().host, EVENTS, asset));
}
