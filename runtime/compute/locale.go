package compute

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"time"
	_ "time/tzdata" // a sandbox cannot read the system's files

	"golang.org/x/text/collate"
	"golang.org/x/text/language"
)

// zoneOffset returns the seconds by which Zone is ahead of UTC at Time, as a decimal number.
func zoneOffset(r *request) ([]byte, error) {
	if r.Zone == "Local" {
		return nil, unsupported("time zone", r.Zone)
	}
	zone, err := time.LoadLocation(r.Zone)
	if err != nil {
		return nil, unsupported("time zone", r.Zone)
	}
	_, offset := time.Unix(r.Time, 0).In(zone).Zone()
	return strconv.AppendInt(nil, int64(offset), 10), nil
}

const maxCollated = 64 << 10

// collationKey returns hexadecimal digits that sort as the input does in Locale, such as "de-u-ks-level1".
func collationKey(r *request) ([]byte, error) {
	if len(r.inputs[0]) > maxCollated || len(r.Locale) > 64 {
		return nil, fmt.Errorf("strings above %d KiB cannot be compared by locale", maxCollated>>10)
	}
	tag, err := language.Parse(r.Locale)
	if err != nil {
		return nil, err
	}
	return hex.AppendEncode(nil, collate.New(tag).Key(new(collate.Buffer), r.inputs[0])), nil
}
