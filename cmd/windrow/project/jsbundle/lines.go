package jsbundle

import (
	"encoding/binary"
	"encoding/json"
	"net/url"
	"strings"
)

// lineTable converts a source map to a table that a failing task can search at once. Decoding the map itself
// would take the sandbox's interpreter seconds.
//
// The table starts with a line of JSON that lists the files. Sorted rows of four little-endian uint32 follow: a line and
// a column of the bundle, and the file and line from which the code comes up to the next row. All count from 0.
func lineTable(sourceMap []byte) ([]byte, error) {
	var m struct {
		Sources  []string
		Mappings string
	}
	if err := json.Unmarshal(sourceMap, &m); err != nil {
		return nil, err
	}
	for i, source := range m.Sources {
		if name, err := url.PathUnescape(source); err == nil {
			m.Sources[i] = name
		}
	}
	table, err := json.Marshal(m.Sources)
	if err != nil {
		return nil, err
	}
	table = append(table, '\n')
	file, line := 0, 0
	for bundleLine, segments := range strings.Split(m.Mappings, ";") {
		column, first := 0, true
		for segment := range strings.SplitSeq(segments, ",") {
			delta := decodeVLQ(segment)
			if len(delta) < 3 {
				continue
			}
			column, file, line = column+delta[0], file+delta[1], line+delta[2]
			if first || delta[1] != 0 || delta[2] != 0 {
				for _, n := range []int{bundleLine, column, file, line} {
					table = binary.LittleEndian.AppendUint32(table, uint32(n))
				}
			}
			first = false
		}
	}
	return table, nil
}

// decodeVLQ returns the numbers of a segment. Each digit has five bits and a continuation bit. A number's lowest bit is its sign.
func decodeVLQ(segment string) []int {
	const digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
	var numbers []int
	value, shift := 0, 0
	for _, c := range segment {
		digit := strings.IndexRune(digits, c)
		value |= (digit & 31) << shift
		shift += 5
		if digit&32 != 0 {
			continue
		}
		n := value >> 1
		if value&1 != 0 {
			n = -n
		}
		numbers = append(numbers, n)
		value, shift = 0, 0
	}
	return numbers
}
