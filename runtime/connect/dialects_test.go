package connect_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// dialects lists the protocols whose bytes the host does not change.
var dialects = map[string]dialect{
	"tcp": {pipelined: true, traffic: func(r *random, size int) []exchange {
		return r.exchanges(size, func(request, answer int) []exchange { return []exchange{{r.bytes(request), r.bytes(answer)}} })
	}},
	"postgres": {
		accept: func(p *peer) {
			p.read(max(0, int(binary.BigEndian.Uint32(p.read(4)))-4))
			p.send(slices.Concat(message('R', make([]byte, 4)), message('K', make([]byte, 8)), []byte(ready)))
			// After a slow login, the host's client sends pings. No request of the traffic starts like one.
			for ping := message('Q', []byte("-- ping\x00")); p.err == nil; p.send(append(message('I', nil), ready...)) {
				if next, _ := p.in.Peek(5); !bytes.Equal(next, ping[:5]) {
					return
				}
				p.expect(ping)
			}
		},
		logIn: func(p *peer) {
			p.send([]byte(requests["postgres"]))
			p.skipTo(ready)
		},
		traffic: postgresTraffic, pipelined: true, goodbye: "X\x00\x00\x00\x04",
	},
	"mysql": {accept: acceptMySQL, logIn: logInToMySQL, traffic: mysqlTraffic},
	"redis": {
		accept: func(p *peer) {
			p.expect([]byte("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n"))
			p.send([]byte("+OK\r\n"))
		},
		traffic: redisTraffic, pipelined: true,
	},
	"smtp": {
		configure: func(to *connect.Target) { to.Extra["tls"] = json.RawMessage(`"none"`) },
		accept: func(p *peer) {
			p.send([]byte("220 ready\r\n"))
			p.skipTo("\r\n")
			p.send([]byte("250 ready\r\n"))
		},
		logIn:   func(p *peer) { p.skipTo("\r\n") },
		traffic: smtpTraffic,
	},
}

// exchanges calls a function with the sizes of requests and of their answers, which have the same sum.
func (r *random) exchanges(sum int, create func(request, answer int) []exchange) (all []exchange) {
	sizes := r.split(sum)
	for i, j := range r.Perm(len(sizes)) {
		all = append(all, create(sizes[i], sizes[j])...)
	}
	return all
}

func oneOf[T any](r *random, values ...T) T { return values[r.IntN(len(values))] }

const ready = "Z\x00\x00\x00\x05I"

// message returns a message of PostgreSQL.
func message(kind byte, body []byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{kind}, uint32(len(body)+4)), body...)
}

func postgresTraffic(r *random, size int) []exchange {
	messages := func(kinds string, sum int) (b []byte) {
		for _, n := range r.split(sum) {
			b = append(b, message(oneOf(r, []byte(kinds)...), r.bytes(n))...)
		}
		return b
	}
	return r.exchanges(size, func(request, answer int) []exchange {
		end := oneOf(r, message('S', nil), message('Q', []byte("SELECT 1\x00")))
		return []exchange{{append(messages("PBDECHdcf", request), end...), append(messages("TDCENASGHdc", answer), ready...)}}
	})
}

// packets writes packets of MySQL.
type packets struct {
	b    []byte
	next byte // sequence number
}

const maxFrame = 1<<24 - 1

func (p *packets) add(payload ...byte) *packets {
	for n := maxFrame; n == maxFrame; payload = payload[n:] {
		n = min(len(payload), maxFrame)
		p.b = append(append(p.b, byte(n), byte(n>>8), byte(n>>16), p.next), payload[:n]...)
		p.next++
	}
	return p
}

func (p *peer) readPacket() []byte {
	h := p.read(4)
	return p.read(int(h[0]) | int(h[1])<<8 | int(h[2])<<16)
}

var (
	mysqlOK  = []byte{0, 0, 0, 2, 0, 0, 0}
	mysqlEOF = []byte{0xfe, 0, 0, 2, 0}
)

const mysqlGreeting = "\x0a8.4.1\x00\x01\x00\x00\x00saltsalt\x00\xff\xf7\x2d\x02\x00\xff\xff\x15\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00" +
	"saltsaltsalt\x00mysql_native_password\x00"

func acceptMySQL(p *peer) {
	p.send(new(packets).add([]byte(mysqlGreeting)...).b)
	p.readPacket()
	p.send((&packets{next: 2}).add(mysqlOK...).b)
	// The host asks who it is. The first column is a text of its query, and nine follow.
	_, query, _ := strings.Cut(string(p.readPacket()), "'")
	marker, _, _ := strings.Cut(query, "'")
	p.send((&packets{next: 1}).add(append([]byte(marker), make([]byte, 9)...)...).add(mysqlEOF...).b)
}

func logInToMySQL(p *peer) {
	p.readPacket()
	login := "\x80\x82" + strings.Repeat("\x00", 30) + "me\x00\x00" // the driver can send files
	p.send((&packets{next: 1}).add([]byte(login)...).b)
	p.readPacket()
}

func mysqlTraffic(r *random, size int) []exchange {
	// Packets have any size, or they are so many that their sequence numbers wrap.
	fill := func(p *packets, sum int) *packets {
		sizes := r.split(sum)
		if r.IntN(2) == 0 {
			sizes = slices.Repeat([]int{sum / 600}, 1+r.IntN(600))
		}
		for _, n := range sizes {
			p.add(append([]byte{oneOf[byte](r, 0xfb, 0x03, 0x01, byte(r.Uint32()))}, r.bytes(n)...)...) // also like a request for a file, or a command
		}
		return p
	}
	create := func(request, answer int) []exchange {
		command := func(code byte) *packets { return new(packets).add(append([]byte{code}, r.bytes(request)...)...) }
		if r.IntN(3) > 0 {
			query := command(oneOf[byte](r, 0x03, 0x16, 0x17))
			return []exchange{{query.b, fill(&packets{next: query.next}, answer).add(mysqlEOF...).b}}
		}
		if r.IntN(2) == 0 { // data for a prepared statement, which has no answer
			return []exchange{{command(0x18).b, nil}, {new(packets).add(0x17).b, fill(&packets{next: 1}, answer).add(mysqlEOF...).b}}
		}
		file := fill(&packets{next: 2}, request).add()
		return []exchange{
			{new(packets).add([]byte("\x03LOAD DATA LOCAL")...).b, (&packets{next: 1}).add([]byte("\xfbfile")...).b},
			{file.b, (&packets{next: file.next}).add(mysqlOK...).b},
		}
	}
	if size <= maxFrame {
		return r.exchanges(size, create)
	}
	long := new(packets).add(append([]byte{0x03}, r.bytes(maxFrame-2+r.IntN(3))...)...) // around the size of a frame
	return append(r.exchanges(size-maxFrame, create), exchange{long.b, (&packets{next: long.next}).add(r.bytes(maxFrame - 1 + r.IntN(3))...).add(mysqlEOF...).b})
}

func redisTraffic(r *random, size int) []exchange {
	array := func(sum int, items ...[]byte) []byte {
		for _, n := range r.split(sum) {
			items = append(items, r.bytes(n))
		}
		b := fmt.Appendf(nil, "*%d\r\n", len(items))
		for _, item := range items {
			b = append(append(fmt.Appendf(b, "$%d\r\n", len(item)), item...), "\r\n"...)
		}
		return b
	}
	return r.exchanges(size, func(request, answer int) []exchange {
		name := oneOf(r, "SET", "mget", "EVAL", "XADD", "JSON.SET", "script load")
		return []exchange{{array(request, bytes.Fields([]byte(name))...), array(answer)}}
	})
}

// smtpTraffic returns large messages. Answers are always short.
func smtpTraffic(r *random, size int) []exchange {
	say := func(request string, code int) exchange {
		more := strings.Repeat(fmt.Sprintf("%d-%x\r\n", code, r.bytes(1+r.size(100))), r.IntN(3))
		return exchange{[]byte(request + "\r\n"), fmt.Appendf(nil, "%s%d %x\r\n", more, code, r.bytes(1+r.size(100)))}
	}
	return r.exchanges(size, func(request, _ int) []exchange {
		var text strings.Builder
		for text.Len() < request {
			line := r.bytes(r.size(min(request, 50_000)))
			for i, c := range line {
				if c == '\r' || c == '\n' || i == 0 && c < 64 {
					line[i] = '.'
				}
			}
			if bytes.HasPrefix(line, []byte(".")) {
				text.WriteByte('.')
			}
			text.Write(append(line, "\r\n"...))
		}
		return []exchange{
			say("MAIL FROM:<ä@example.com> SMTPUTF8", 250), say("RCPT TO:<b@example.com>", oneOf(r, 250, 550)), say("RCPT TO:<c@example.com>", 250),
			say("DATA", 354), say(text.String()+".", oneOf(r, 250, 552)),
		}
	})
}
