// The fetch of Node.js, which is undici's. dispatcher.js carries its requests.
import "node:stream/web";
import { running } from "windrow:sandbox";
import { fetch as send } from "undici/lib/web/fetch/index.js";
import { FormData } from "undici/lib/web/fetch/formdata.js";
import { Headers } from "undici/lib/web/fetch/headers.js";
import { Request } from "undici/lib/web/fetch/request.js";
import { Response } from "undici/lib/web/fetch/response.js";

async function fetch(resource, options) {
  running()?.throwIfCancelled();
  return send(resource, options);
}

export default { fetch, FormData, Headers, Request, Response };
