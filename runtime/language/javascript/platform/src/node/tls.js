// The host performs TLS, so an encrypted socket is an ordinary one.
import net from "node:net";

function connect(...args) {
  const [options, callback] = net._normalizeArgs(args);
  const socket = options.socket ?? net.connect(options);
  if (callback) socket.once("secureConnect", callback);
  socket._startTLS(options);
  return socket;
}

export default { connect, createSecureContext: (options) => ({ ...options }) };
