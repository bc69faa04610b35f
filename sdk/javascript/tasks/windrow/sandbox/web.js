// Installs the globals that need those of globals.js.
import { Buffer } from "./buffer.js";
import { fetch, Headers, Request, Response } from "./fetch.js";
import { install } from "./globals.js";
import { URL } from "./url.js";
import { URLSearchParams } from "./urlencode.js";

install({ Buffer, fetch, Headers, Request, Response, URL, URLSearchParams });
