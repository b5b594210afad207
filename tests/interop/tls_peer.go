// A TLS peer without a socket, for tests/tls_peers.py.
//
// Usage: tls_peer client|server 1.2|1.3 PEM-FILE
//
// Requests arrive on standard input and responses leave on standard output.
// Each is a header, TLS records, and application data.  The kind of a request
// is h (handshake), w (write), r (read) or f (finish).  That of a response is
// "." (done), "?" (more records are needed) or "!" (the data is an error).
package main

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"io"
	"log"
	"net"
	"os"
	"time"
)

type header struct {
	Kind          byte
	Records, Data uint32
}

// A wire is the connection that crypto/tls sees.
type wire struct {
	net.Conn
	incoming, outgoing bytes.Buffer
	established        bool
}

func (w *wire) request() (byte, []byte) {
	var h header
	var data bytes.Buffer
	if binary.Read(os.Stdin, binary.BigEndian, &h) != nil {
		os.Exit(0)
	}
	io.CopyN(&w.incoming, os.Stdin, int64(h.Records))
	io.CopyN(&data, os.Stdin, int64(h.Data))
	return h.Kind, data.Bytes()
}

func (w *wire) respond(kind byte, data []byte) {
	var b bytes.Buffer
	binary.Write(&b, binary.BigEndian, header{kind, uint32(w.outgoing.Len()), uint32(len(data))})
	w.outgoing.WriteTo(&b)
	b.Write(data)
	b.WriteTo(os.Stdout)
}

// A read can be repeated after a timeout, but a handshake cannot.
func (w *wire) Read(p []byte) (int, error) {
	for w.incoming.Len() == 0 {
		if w.established {
			return 0, os.ErrDeadlineExceeded
		}
		w.respond('?', nil)
		w.request()
	}
	return w.incoming.Read(p)
}

func (w *wire) Write(p []byte) (int, error)      { return w.outgoing.Write(p) }
func (w *wire) SetWriteDeadline(time.Time) error { return nil }

func open(w *wire, role, version, pem string) *tls.Conn {
	cert, err := tls.LoadX509KeyPair(pem, pem)
	if err != nil {
		log.Fatal(err)
	}
	v := map[string]uint16{"1.2": tls.VersionTLS12, "1.3": tls.VersionTLS13}[version]
	config := &tls.Config{Certificates: []tls.Certificate{cert},
		MinVersion: v, MaxVersion: v, InsecureSkipVerify: true}
	if role == "server" {
		return tls.Server(w, config)
	}
	return tls.Client(w, config)
}

func main() {
	w := &wire{}
	conn := open(w, os.Args[1], os.Args[2], os.Args[3])
	buffer := make([]byte, 16384)
	for {
		var err error
		n := 0
		switch kind, data := w.request(); kind {
		case 'h':
			err = conn.Handshake()
			w.established = true
		case 'w':
			_, err = conn.Write(data)
		case 'r':
			n, err = conn.Read(buffer)
		case 'f':
			err = conn.CloseWrite()
		}
		if n > 0 || err == nil || err == io.EOF {
			w.respond('.', buffer[:n])
		} else if os.IsTimeout(err) {
			w.respond('?', nil)
		} else {
			w.respond('!', []byte(err.Error()))
		}
	}
}
