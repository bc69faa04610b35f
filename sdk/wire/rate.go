package wire

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Rate allows at most N starts per period Per. In JSON it is "N/s", "N/m",
// "N/h", or N with another period, such as "1/90m".
type Rate struct {
	N   uint32
	Per time.Duration
}

var ratePeriods = [...]struct {
	letter string
	per    time.Duration
}{{"s", time.Second}, {"m", time.Minute}, {"h", time.Hour}}

// maxRatePeriod limits the period of a rate.
const maxRatePeriod = 366 * 24 * time.Hour

// ParseRate parses "N/s", "N/m", "N/h" or "N/DURATION".
func ParseRate(text string) (Rate, error) {
	number, letter, _ := strings.Cut(text, "/")
	n, err := strconv.ParseUint(number, 10, 32)
	per, _ := time.ParseDuration(letter) // 0 after an error
	for _, p := range ratePeriods {
		if letter == p.letter {
			per = p.per
		}
	}
	if err == nil && n > 0 && number[0] != '+' && per >= time.Second && per <= maxRatePeriod && letter[0] != '+' {
		return Rate{N: uint32(n), Per: per}, nil
	}
	return Rate{}, reason(`%q is not a valid rate: use a whole number of at least 1 and a period, such as "10/s", "100/m" or "5000/h"`, clip(text))
}

// String formats r for ParseRate. It writes out any period other than a second,
// a minute or an hour.
func (r Rate) String() string {
	for _, p := range ratePeriods {
		if r.Per == p.per {
			return strconv.FormatUint(uint64(r.N), 10) + "/" + p.letter
		}
	}
	return fmt.Sprintf("%d/%s", r.N, r.Per)
}

// MarshalText encodes r as a string.
func (r Rate) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText decodes text with ParseRate.
func (r *Rate) UnmarshalText(b []byte) error {
	v, err := ParseRate(string(b))
	if err == nil {
		*r = v
	}
	return err
}

func (r *Rate) decode(d *decoder) error {
	if d.peek() != '"' {
		return d.want(`a rate such as "10/s"`)
	}
	text, err := d.string()
	if err != nil {
		return err
	}
	*r, err = ParseRate(text)
	return err
}
