"""OpenSSL, GnuTLS and Go's crypto/tls behind one interface, without sockets.

The caller moves the records: it appends what arrives to `incoming`, and sends
what it finds in `outgoing`.  It can therefore stall, cut or damage the stream at
any byte.  No peer verifies a certificate.
"""
import ctypes
import os
import struct
import subprocess
from ctypes import c_char_p, c_int, c_long, c_size_t, c_ssize_t, c_void_p

RECORD = 16384


class TlsError(Exception):
    pass


class Peer:
    """A subclass takes (is a server, "1.2" or "1.3", PEM file with chain and key).

    handshake()  returns True when it is complete
    write(data)  takes at most RECORD bytes
    read()       returns data, b"" for close_notify, or None if it needs more
    rekey(ask)   renews the keys for writing, and can ask the other side to follow
    finish()     writes close_notify
    """
    can_rekey = True

    def __init__(self):
        self.incoming, self.outgoing = bytearray(), bytearray()
        self.buffer = ctypes.create_string_buffer(RECORD)

    def take(self, limit=None):
        data = bytes(self.incoming[:limit])
        del self.incoming[:limit]
        return data


class Library:
    """Calls C functions.  Pointers that they return stay 64 bits wide."""

    def __init__(self, name):
        self.library = ctypes.CDLL(name)

    def pointer(self, name, *args):
        function = getattr(self.library, name)
        function.restype = c_void_p
        return c_void_p(function(*args))

    def __getattr__(self, name):
        return getattr(self.library, name)


def require(ok, what):
    if not ok:
        raise TlsError(what)


class OpenSSL(Peer):
    lib = Library("libssl.so.3")
    SET_MIN_VERSION, SET_MAX_VERSION, PEM, WANT_READ, ZERO_RETURN = 123, 124, 1, 2, 6

    def __init__(self, server, version, pem):
        super().__init__()
        lib = self.lib
        context = lib.pointer("SSL_CTX_new", lib.pointer("TLS_method"))
        for command in self.SET_MIN_VERSION, self.SET_MAX_VERSION:
            lib.SSL_CTX_ctrl(context, command, c_long(0x301 + int(version[-1])), None)
        require(lib.SSL_CTX_use_certificate_chain_file(context, pem.encode()) == 1 and
                lib.SSL_CTX_use_PrivateKey_file(context, pem.encode(), self.PEM) == 1, pem)
        self.ssl = lib.pointer("SSL_new", context)
        self.source = lib.pointer("BIO_new", lib.pointer("BIO_s_mem"))
        self.sink = lib.pointer("BIO_new", lib.pointer("BIO_s_mem"))
        lib.SSL_set_bio(self.ssl, self.source, self.sink)
        (lib.SSL_set_accept_state if server else lib.SSL_set_connect_state)(self.ssl)

    def call(self, function, *args):
        """Returns a positive result, 0 for close_notify, or None."""
        data = self.take()
        self.lib.BIO_write(self.source, data, len(data))
        self.lib.ERR_clear_error()
        result = function(self.ssl, *args)
        error = self.lib.SSL_get_error(self.ssl, result)
        records = ctypes.create_string_buffer(RECORD)
        while (n := self.lib.BIO_read(self.sink, records, RECORD)) > 0:
            self.outgoing += records[:n]
        require(error in (0, self.WANT_READ, self.ZERO_RETURN), f"OpenSSL error {error}")
        return None if error == self.WANT_READ else max(result, 0)

    def handshake(self):
        return self.call(self.lib.SSL_do_handshake) == 1

    def write(self, data):
        require(self.call(self.lib.SSL_write, data, len(data)) == len(data), "SSL_write")

    def read(self):
        n = self.call(self.lib.SSL_read, self.buffer, RECORD)
        return None if n is None else self.buffer[:n]

    def rekey(self, ask):
        require(self.call(self.lib.SSL_key_update, int(ask)) and self.handshake(), "key update")

    def finish(self):
        self.call(lambda ssl: int(self.lib.SSL_shutdown(ssl) >= 0))


class GnuTLS(Peer):
    lib = Library("libgnutls.so.30")
    SERVER, CLIENT, NONBLOCK, FORCE_CLIENT_CERT = 1, 2, 8, 512
    CERTIFICATE, PEM, SHUT_WR, E_AGAIN, EAGAIN = 1, 1, 1, -28, 11
    Transport = ctypes.CFUNCTYPE(c_ssize_t, c_void_p, c_void_p, c_size_t)

    def __init__(self, server, version, pem):
        super().__init__()
        lib, keys, self.session = self.lib, c_void_p(), c_void_p()
        flags = self.SERVER if server else self.CLIENT | self.FORCE_CLIENT_CERT
        self.call(lib.gnutls_certificate_allocate_credentials(ctypes.byref(keys)))
        self.call(lib.gnutls_certificate_set_x509_key_file(
            keys, pem.encode(), pem.encode(), self.PEM))
        self.call(lib.gnutls_init(ctypes.byref(self.session), flags | self.NONBLOCK))
        self.call(lib.gnutls_priority_set_direct(
            self.session, c_char_p(b"NORMAL:-VERS-ALL:+VERS-TLS" + version.encode()), None))
        self.call(lib.gnutls_credentials_set(self.session, self.CERTIFICATE, keys))
        self.callbacks = self.Transport(self.push), self.Transport(self.pull)
        lib.gnutls_transport_set_push_function(self.session, self.callbacks[0])
        lib.gnutls_transport_set_pull_function(self.session, self.callbacks[1])
        lib.gnutls_handshake_set_timeout(self.session, 0)

    def push(self, _, address, size):
        self.outgoing += ctypes.string_at(address, size)
        return size

    def pull(self, _, address, size):
        if data := self.take(size):
            ctypes.memmove(address, data, len(data))
            return len(data)
        self.lib.gnutls_transport_set_errno(self.session, c_int(self.EAGAIN))
        return -1

    def call(self, result):
        if result == self.E_AGAIN:
            return None
        if result < 0 and self.session:
            self.lib.gnutls_alert_send_appropriate(self.session, result)
        require(result >= 0, f"GnuTLS error {result}")
        return result

    def handshake(self):
        return self.call(self.lib.gnutls_handshake(self.session)) == 0

    def write(self, data):
        n = self.call(self.lib.gnutls_record_send(self.session, data, c_size_t(len(data))))
        require(n == len(data), "gnutls_record_send")

    def read(self):
        while True:
            n = self.call(self.lib.gnutls_record_recv(self.session, self.buffer, c_size_t(RECORD)))
            if n is not None:
                return self.buffer[:n]
            if not self.incoming:
                return None

    def rekey(self, ask):
        self.call(self.lib.gnutls_session_key_update(self.session, int(ask)))

    def finish(self):
        self.call(self.lib.gnutls_bye(self.session, self.SHUT_WR))


class Go(Peer):
    """Talks to the program that GO_PEER names; see tests/interop/tls_peer.go."""
    can_rekey = False       # crypto/tls has no call for it

    def __init__(self, server, version, pem):
        super().__init__()
        self.process = subprocess.Popen(
            [os.environ["GO_PEER"], "server" if server else "client", version, pem],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def __del__(self):
        self.process.communicate()

    def call(self, operation, data=b""):
        records = self.take()
        self.process.stdin.write(
            struct.pack(">cII", operation, len(records), len(data)) + records + data)
        self.process.stdin.flush()
        status, n, m = struct.unpack(">cII", self.process.stdout.read(9))
        self.outgoing += self.process.stdout.read(n)
        data = self.process.stdout.read(m)
        require(status != b"!", data)
        return None if status == b"?" else data

    def handshake(self):
        return self.call(b"h") is not None

    def write(self, data):
        self.call(b"w", data)

    def read(self):
        return self.call(b"r")

    def finish(self):
        self.call(b"f")


PEERS = {peer.__name__: peer for peer in (OpenSSL, GnuTLS, Go)}
