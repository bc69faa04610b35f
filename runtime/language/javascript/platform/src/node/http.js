import { clientFor } from "../http/client.js";
import { Agent, ClientRequest } from "../http/request.js";
import { IncomingMessage } from "../http/response.js";

export default Object.assign(clientFor("http:", { Agent, ClientRequest }), { ClientRequest, IncomingMessage });
