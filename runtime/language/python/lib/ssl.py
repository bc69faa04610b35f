"""ssl for the sandbox. The host encrypts connections and verifies certificates, so keys never enter the sandbox.

Data passes unchanged. If the host does not protect a stream yet, this module asks it to (docs/reference/abi.md). Names are those of
CPython's ssl, which HTTP and database packages import. Options for ciphers and protocols have no effect.
"""

import base64
import collections.abc
import enum
import errno
import os
import sys
from socket import AF_INET, SO_TYPE, SOCK_STREAM, SOL_SOCKET, create_connection, socket

import _windrow
import _windrow_system

OPENSSL_VERSION = "OpenSSL 3.0.0 (replaced by the host's TLS)"  # packages refuse older versions
OPENSSL_VERSION_INFO = (3, 0, 0, 0, 0)
OPENSSL_VERSION_NUMBER = 0x30000000
HAS_SNI = HAS_TLSv1_2 = HAS_TLSv1_3 = HAS_ECDH = HAS_NEVER_CHECK_COMMON_NAME = True
HAS_ALPN = HAS_NPN = HAS_SSLv2 = HAS_SSLv3 = HAS_TLSv1 = HAS_TLSv1_1 = HAS_PSK = False
CHANNEL_BINDING_TYPES = []


class VerifyMode(enum.IntEnum):
    CERT_NONE = 0
    CERT_OPTIONAL = 1
    CERT_REQUIRED = 2


class TLSVersion(enum.IntEnum):
    MINIMUM_SUPPORTED = -2
    SSLv3 = 768
    TLSv1 = 769
    TLSv1_1 = 770
    TLSv1_2 = 771
    TLSv1_3 = 772
    MAXIMUM_SUPPORTED = -1


class Options(enum.IntFlag):
    OP_ALL = 0x80000050
    OP_LEGACY_SERVER_CONNECT = 0x4
    OP_ENABLE_KTLS = 0x8
    OP_IGNORE_UNEXPECTED_EOF = 0x80
    OP_NO_TICKET = 0x4000
    OP_NO_COMPRESSION = 0x20000
    OP_CIPHER_SERVER_PREFERENCE = 0x400000
    OP_NO_SSLv3 = 0x2000000
    OP_NO_TLSv1 = 0x4000000
    OP_NO_TLSv1_2 = 0x8000000
    OP_NO_TLSv1_1 = 0x10000000
    OP_NO_TLSv1_3 = 0x20000000
    OP_NO_RENEGOTIATION = 0x40000000


class VerifyFlags(enum.IntFlag):
    VERIFY_DEFAULT = 0
    VERIFY_CRL_CHECK_LEAF = 0x4
    VERIFY_CRL_CHECK_CHAIN = 0xC
    VERIFY_X509_STRICT = 0x20
    VERIFY_ALLOW_PROXY_CERTS = 0x40
    VERIFY_X509_TRUSTED_FIRST = 0x8000
    VERIFY_X509_PARTIAL_CHAIN = 0x80000


class _SSLMethod(enum.IntEnum):
    PROTOCOL_TLS = 2
    PROTOCOL_TLSv1 = 3
    PROTOCOL_TLSv1_1 = 4
    PROTOCOL_TLSv1_2 = 5
    PROTOCOL_TLS_CLIENT = 16
    PROTOCOL_TLS_SERVER = 17


for _enum in (VerifyMode, Options, VerifyFlags, _SSLMethod):
    globals().update(_enum.__members__)
OP_NO_SSLv2 = OP_SINGLE_DH_USE = OP_SINGLE_ECDH_USE = Options(0)
PROTOCOL_SSLv23 = PROTOCOL_TLS


class Purpose(enum.Enum):
    SERVER_AUTH = "1.3.6.1.5.5.7.3.1"
    CLIENT_AUTH = "1.3.6.1.5.5.7.3.2"


class SSLError(OSError):
    library = reason = None


class SSLZeroReturnError(SSLError):
    pass


class SSLWantReadError(SSLError):
    pass


class SSLWantWriteError(SSLError):
    pass


class SSLSyscallError(SSLError):
    pass


class SSLEOFError(SSLError):
    pass


class SSLCertVerificationError(SSLError, ValueError):
    pass


CertificateError = SSLCertVerificationError
socket_error = OSError


def _refuse(message):
    _windrow_system.on_refusal("package", "ssl", message)
    raise NotImplementedError(message)


def _refuse_details(*args, **kwargs):
    _refuse("a task cannot read certificates or other details of TLS, because its node does the handshake")


_PUBLIC_BUNDLES = ("/certifi/cacert.pem", "/botocore/cacert.pem")


class SSLContext:
    sslsocket_class = None
    keylog_filename = None
    post_handshake_auth = False
    hostname_checks_common_name = False
    sni_callback = None
    _has_own_authority = False

    def __init__(self, protocol=PROTOCOL_TLS):
        self.protocol = protocol
        self.check_hostname = protocol == PROTOCOL_TLS_CLIENT
        self.verify_mode = CERT_REQUIRED if self.check_hostname else CERT_NONE
        self.verify_flags = VERIFY_DEFAULT
        self.options = OP_ALL
        self.minimum_version = TLSVersion.TLSv1_2
        self.maximum_version = TLSVersion.MAXIMUM_SUPPORTED

    def _ignore(self, *args, **kwargs):
        pass

    load_default_certs = set_default_verify_paths = _ignore
    set_ciphers = set_alpn_protocols = set_npn_protocols = set_ecdh_curve = load_dh_params = _ignore

    def load_verify_locations(self, cafile=None, capath=None, cadata=None):
        is_public = not cafile or os.fsdecode(cafile).endswith(_PUBLIC_BUNDLES)
        self._has_own_authority |= bool(capath or cadata or not is_public)

    def load_cert_chain(self, certfile, keyfile=None, password=None):
        _refuse("a task cannot load client certificates: set client_cert and client_key in its connection")

    def get_ca_certs(self, binary_form=False):
        return []

    def cert_store_stats(self):
        return {"x509": 0, "crl": 0, "x509_ca": 0}

    def get_ciphers(self):
        return []

    def wrap_socket(
        self,
        sock,
        server_side=False,
        do_handshake_on_connect=True,
        suppress_ragged_eofs=True,
        server_hostname=None,
        session=None,
    ):
        if server_side:
            raise SSLError("a task cannot be a server")
        if sys._getframe(1).f_code.co_qualname in _STARTTLS and not _windrow.is_secure(sock.fileno()):
            _refuse_unencrypted(server_hostname)
        return SSLSocket._wrap(sock, self, server_hostname)

    def wrap_bio(self, incoming, outgoing, server_side=False, server_hostname=None, session=None):
        if server_side:
            raise SSLError("a task cannot be a server")
        return SSLObject(incoming, outgoing, self, server_hostname)


_REQUEST, _ANSWER = b"\x16windrow-tls ", b"\x17windrow-tls "


def _request(context, name):
    """Returns the bytes that let the host start TLS."""
    verifies = context.verify_mode != CERT_NONE or context.check_hostname
    mode = b"verify " if verifies else b"require "
    return _REQUEST + mode + (name.encode("idna") if isinstance(name, str) else name or b"") + b"\n"


def _is_complete(answer):
    """Reports whether the host has answered, or somebody else."""
    return answer.endswith(b"\n") or not _ANSWER.startswith(answer[: len(_ANSWER)])


_STARTTLS = ("SMTP.starttls", "IMAP4.starttls", "POP3.stls", "FTP_TLS.auth")
"""The methods of smtplib, imaplib, poplib and ftplib that encrypt a connection after its first data."""


def _refuse_unencrypted(name):
    advice = 'TLS can start only before any data. Use the port for TLS, or set "tls" to "verify" in a connection'
    message = f"the connection to {name} is not encrypted: {advice}"
    _windrow_system.on_refusal("package", "ssl", message)
    raise SSLError(1, message)


def _check(answer, context, name):
    word, _, message = answer.removeprefix(_ANSWER).decode(errors="replace").strip().partition(" ")
    if not answer:
        raise SSLEOFError(8, f"the connection to {name} is not encrypted: it was closed during the handshake")
    if not answer.startswith(_ANSWER):
        _refuse_unencrypted(name)
    if word == "certificate":
        if context._has_own_authority and "unknown authority" in message:
            problem = f"a task cannot use its own certificate authority: set ca in a connection for {name}"
            _windrow_system.on_refusal("package", "ssl", problem)
        error = SSLCertVerificationError(1, f"[SSL: CERTIFICATE_VERIFY_FAILED] certificate verify failed: {message}")
        error.reason, error.verify_message = "CERTIFICATE_VERIFY_FAILED", message
        raise error
    if word != "ok":
        raise SSLError(1, message)


class _UnknownCertificate(collections.abc.Mapping):
    """Refuses only when it is read, because asyncio asks for the certificate of every connection."""

    __getitem__ = __iter__ = __len__ = _refuse_details


_NAME_CHECKERS = ("urllib3.", "pymongo.", "ldap3.")
"""These clients read a certificate only to compare its names with the host's, which the node has already done."""


def _caller():
    """Returns the module that has called the calling function."""
    return sys._getframe(2).f_globals.get("__name__", "")


class _Session:
    """The part that SSLSocket and SSLObject have in common. Only the host knows the details of the session."""

    server_side = False
    session = None
    session_reused = False

    def getpeercert(self, binary_form=False):
        if binary_form:
            _refuse_details()
        if _caller().startswith(_NAME_CHECKERS):
            return {"subject": (), "subjectAltName": (("DNS", self.server_hostname),)}
        return _UnknownCertificate()

    get_verified_chain = get_unverified_chain = _refuse_details

    def selected_alpn_protocol(self):
        return None

    selected_npn_protocol = compression = shared_ciphers = selected_alpn_protocol

    def cipher(self):
        if not _caller().startswith("asyncio."):  # it asks for that of every connection
            _refuse_details()

    version = _refuse_details

    def get_channel_binding(self, cb_type="tls-unique"):
        return None


class SSLSocket(_Session, socket):
    @classmethod
    def _wrap(cls, sock, context, server_hostname):
        timeout = sock.gettimeout()
        self = cls(family=sock.family, type=sock.type, proto=sock.proto, fileno=sock.detach())
        self.context, self.server_hostname = context, server_hostname
        self.settimeout(timeout)
        try:
            self.getpeername()
        except OSError as e:
            if e.errno == errno.ENOTCONN:  # connect starts TLS
                return self
        self._start_tls()
        return self

    def connect(self, address):
        super().connect(address)
        self._start_tls()

    def connect_ex(self, address):
        code = super().connect_ex(address)
        if code in (0, errno.EINPROGRESS):
            self._start_tls()
        return code

    def _start_tls(self):
        timeout, name = self.gettimeout(), self.server_hostname
        try:
            self.server_hostname = name or self.getpeername()[0]
            if not _windrow.is_secure(self.fileno()):
                self.settimeout(timeout or None)
                self.sendall(_request(self.context, name))
                answer = bytearray()
                while not _is_complete(answer) and (byte := self.recv(1)):  # what follows is the server's
                    answer += byte
                _check(answer, self.context, name)
            self.settimeout(timeout)
        except BaseException:
            self.close()
            raise

    @property
    def _sslobj(self):
        return self

    def do_handshake(self, block=False):
        pass

    def pending(self):
        return 0

    def unwrap(self):
        return self

    def read(self, len=1024, buffer=None):
        return self.recv(len) if buffer is None else self.recv_into(buffer, len)

    def write(self, data):
        return self.send(data)


SSLContext.sslsocket_class = SSLSocket


class MemoryBIO:
    """A buffer for bytes, as in CPython."""

    def __init__(self):
        self._data = bytearray()
        self._ended = False

    @property
    def pending(self):
        return len(self._data)

    @property
    def eof(self):
        return self._ended and not self._data

    def read(self, size=-1):
        size = len(self._data) if size < 0 else size
        data = bytes(self._data[:size])
        del self._data[:size]
        return data

    def write(self, data):
        if self._ended:
            raise SSLError("cannot write() after write_eof()")
        self._data += data
        return memoryview(data).nbytes

    def write_eof(self):
        self._ended = True


class SSLObject(_Session):
    """TLS for asyncio, which sends and receives the bytes itself. So the host's name has to say which connection it is."""

    def __init__(self, incoming, outgoing, context, server_hostname):
        if isinstance(server_hostname, bytes):
            server_hostname = server_hostname.decode("ascii")
        self._incoming, self._outgoing = incoming, outgoing
        self.context, self.server_hostname = context, server_hostname
        self._answer = None

    def do_handshake(self):
        """Is called again until it raises no SSLWantReadError."""
        if self._answer is None:
            if _windrow.is_host_secure(self.server_hostname or ""):
                return
            self._answer = bytearray()
            self._outgoing.write(_request(self.context, self.server_hostname))
        while not _is_complete(self._answer) and not self._incoming.eof:
            if not self._incoming.pending:
                raise SSLWantReadError(2, "The operation did not complete (read)")
            self._answer += self._incoming.read(1)
        _check(self._answer, self.context, self.server_hostname)

    def read(self, size=1024, buffer=None):
        if not self._incoming.pending and not self._incoming.eof:
            raise SSLWantReadError(2, "The operation did not complete (read)")
        data = self._incoming.read(size)
        if buffer is None:
            return data
        buffer[: len(data)] = data
        return len(data)

    def write(self, data):
        return self._outgoing.write(data)

    def pending(self):
        return self._incoming.pending

    def unwrap(self):
        pass


class SSLSession:
    pass


def create_default_context(purpose=Purpose.SERVER_AUTH, *, cafile=None, capath=None, cadata=None):
    context = SSLContext(PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cafile, capath, cadata)
    return context


def _create_unverified_context(
    protocol=None, *, cert_reqs=CERT_NONE, check_hostname=False, certfile=None, keyfile=None, **options
):
    context = create_default_context(**options)
    context.check_hostname, context.verify_mode = check_hostname, cert_reqs
    if certfile:
        context.load_cert_chain(certfile, keyfile)
    return context


_create_default_https_context = create_default_context
_create_stdlib_context = _create_unverified_context


class DefaultVerifyPaths(tuple):
    cafile = capath = None
    openssl_cafile = openssl_capath = ""


def get_default_verify_paths():
    return DefaultVerifyPaths()


get_server_certificate = _refuse_details

PEM_HEADER, PEM_FOOTER = "-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----"


def DER_cert_to_PEM_cert(der_cert_bytes):
    text = base64.b64encode(der_cert_bytes).decode()
    lines = [text[start : start + 64] for start in range(0, len(text), 64)]
    return "\n".join([PEM_HEADER, *lines, PEM_FOOTER, ""])


def PEM_cert_to_DER_cert(pem_cert_string):
    text = pem_cert_string.rstrip()
    if not (text.startswith(PEM_HEADER) and text.endswith(PEM_FOOTER)):
        raise ValueError(f"a certificate in PEM format lies between {PEM_HEADER} and {PEM_FOOTER}")
    return base64.b64decode(text.removeprefix(PEM_HEADER).removesuffix(PEM_FOOTER))


def match_hostname(cert, hostname):
    """The host has compared the names."""


def RAND_bytes(num):
    return os.urandom(num)


def RAND_status():
    return True


def get_protocol_name(protocol_code):
    return "TLS"
