package wasi

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

const httpTypes = "wasi:http/types#"

// field is a header or a trailer. Stored names are in lower case, and stored values never change.
type field struct {
	canon.Tuple
	Name  string
	Value []byte
}

type fieldList []field

// size returns the memory that the list needs, in bytes.
func (l fieldList) size() (n int) {
	const overhead = 64
	for _, f := range l {
		n += overhead + len(f.Name) + len(f.Value)
	}
	return n
}

func (l fieldList) values(name string) (list [][]byte) {
	for _, f := range l {
		if strings.EqualFold(f.Name, name) {
			list = append(list, f.Value)
		}
	}
	return list
}

// contentLength returns the declared length of the body, or -1. It returns false if that is malformed or ambiguous.
func (l fieldList) contentLength() (length int64, ok bool) {
	length = -1
	for _, value := range l.values("content-length") {
		n, err := strconv.ParseUint(string(value), 10, 63)
		if err != nil || length >= 0 && length != int64(n) {
			return 0, false
		}
		length = int64(n)
	}
	return length, true
}

// appendTo writes the fields, and the empty line that ends them.
func (l fieldList) appendTo(b []byte) []byte {
	for _, f := range l {
		b = fmt.Appendf(b, "%s: %s\r\n", f.Name, f.Value)
	}
	return append(b, "\r\n"...)
}

const alphanumeric = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

func consistsOf(s, allowed string) bool { return s != "" && strings.Trim(s, allowed) == "" }

func isToken(s string) bool { return consistsOf(s, alphanumeric+"!#$%&'*+-.^_`|~") }

func (f field) isValid() bool {
	return isToken(f.Name) && !slices.ContainsFunc(f.Value, func(c byte) bool { return c < ' ' && c != '\t' || c == 0x7f })
}

// isForbidden reports whether a field belongs to the connection, which the host manages.
func (f field) isForbidden() bool {
	switch strings.ToLower(f.Name) {
	case "connection", "host", "http2-settings", "keep-alive", "proxy-authenticate", "proxy-authorization", "proxy-connection", "transfer-encoding", "upgrade":
		return true
	}
	return false
}

type headerError struct {
	canon.Variant
	InvalidSyntax, Forbidden, Immutable bool
}

func (e *headerError) Error() string { return canon.CaseName(e) }

type fields struct {
	canon.Resource `wit:"wasi:http/types#fields"`
	host           *Host
	list           fieldList
	immutable      bool
	held           int
}

func (h *Host) addFields(all canon.Functions) {
	all.Add(httpTypes, canon.Functions{
		"[constructor]fields": func() *fields { return &fields{host: h} },
		"[static]fields.from-list": func(list fieldList) (*fields, *headerError) {
			f := &fields{host: h}
			return f, f.add(list...)
		},
		"[method]fields.get":     func(f *fields, name string) [][]byte { return f.list.values(name) },
		"[method]fields.has":     func(f *fields, name string) bool { return f.list.values(name) != nil },
		"[method]fields.entries": func(f *fields) fieldList { return f.list },
		"[method]fields.clone":   func(f *fields) *fields { return h.copyFields(f.list) },
		"[method]fields.set":     (*fields).set,
		"[method]fields.delete":  func(f *fields, name string) *headerError { return f.set(name, nil) },
		"[method]fields.append":  func(f *fields, name string, value []byte) *headerError { return f.add(field{Name: name, Value: value}) },
	})
}

func (h *Host) copyFields(list fieldList) *fields {
	f := &fields{host: h}
	h.hold(&f.held, list.size())
	f.list = slices.Clone(list)
	return f
}

// showFields returns the headers or trailers of a message as the guest sees them.
func (h *Host) showFields(list fieldList) *fields {
	f := h.copyFields(list)
	f.list, f.immutable = slices.DeleteFunc(f.list, field.isForbidden), true
	return f
}

// Drop releases the fields' memory.
func (f *fields) Drop() { f.host.hold(&f.held, 0) }

func (f *fields) check(more ...field) *headerError {
	for _, entry := range more {
		switch {
		case !entry.isValid():
			return &headerError{InvalidSyntax: true}
		case entry.isForbidden():
			return &headerError{Forbidden: true}
		case f.immutable:
			return &headerError{Immutable: true}
		}
	}
	return nil
}

// add appends all fields or none.
func (f *fields) add(more ...field) *headerError {
	before := f.held
	f.host.hold(&f.held, before+fieldList(more).size()) // first, because the values can overlap in the guest's memory
	if err := f.check(more...); err != nil {
		f.host.hold(&f.held, before)
		return err
	}
	for _, entry := range more {
		f.list = append(f.list, field{Name: strings.ToLower(entry.Name), Value: bytes.Clone(entry.Value)})
	}
	return nil
}

func (f *fields) set(name string, values [][]byte) *headerError {
	if err := f.check(field{Name: name}); err != nil {
		return err
	}
	added := &fields{host: f.host}
	defer added.Drop()
	for _, value := range values {
		if err := added.add(field{Name: name, Value: value}); err != nil {
			return err
		}
	}
	kept := slices.DeleteFunc(f.list, func(old field) bool { return strings.EqualFold(old.Name, name) })
	f.list = slices.Concat(kept, added.list) // in a new array, because the old one is no longer charged
	f.host.hold(&f.held, f.list.size())
	return nil
}
