// The host performs TLS, so an encrypted socket is an ordinary one.
import net from "node:net";
import { notSupported } from "windrow:sandbox";

function connect(...args) {
  const [options, callback] = net._normalizeArgs(args);
  const socket = options.socket ?? net.connect(options);
  if (callback) socket.once("secureConnect", callback);
  socket._startTLS(options);
  return socket;
}

// The usual placeholder is a function, whose length would be 0.
const rootCertificates = new Proxy([], {
  get() {
    throw notSupported("node:tls.rootCertificates");
  },
});

export default { connect, rootCertificates, createSecureContext: (options) => ({ ...options }) };
