package testnode

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// SnapshotContent returns the decompressed frames of the store's snapshot in b, so that a test can search them.
func SnapshotContent(t testing.TB, b []byte) (content []byte) {
	t.Helper()
	const frameHeader, lastFrame = 8, 'e' // see cluster/store/snapshot.go
	decoder, _ := zstd.NewReader(nil)     // it has no options
	defer decoder.Close()
	_, b, _ = bytes.Cut(b, []byte("windrow-snapshot "))
	_, b, _ = bytes.Cut(b, []byte("\n"))
	for len(b) >= frameHeader {
		end := frameHeader + int(binary.LittleEndian.Uint32(b))
		frame, err := decoder.DecodeAll(b[frameHeader:end], nil)
		if err != nil {
			t.Fatal(err)
		}
		if frame[0] == lastFrame {
			return content
		}
		content = append(content, frame...)
		b = b[end:]
	}
	t.Fatal("there is no complete snapshot")
	return nil
}
