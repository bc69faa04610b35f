import http from "node:http";
import { clientFor } from "../http/client.js";

export default clientFor("https:", http);
