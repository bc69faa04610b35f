package wasi

import (
	"encoding/binary"
	"math"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

func (h *Host) addRandom(all canon.Functions) {
	all.Add("wasi:random/", canon.Functions{
		"random#get-random-bytes":            h.randomBytes,
		"random#get-random-u64":              h.randomNumber,
		"insecure#get-insecure-random-bytes": h.randomBytes,
		"insecure#get-insecure-random-u64":   h.randomNumber,
		"insecure-seed#insecure-seed": func() [2]uint64 {
			if h.seed == nil {
				h.seed = &[2]uint64{h.randomNumber(), h.randomNumber()}
			}
			return *h.seed
		},
	})
}

func (h *Host) randomBytes(n uint64) []byte {
	var held int
	h.hold(&held, int(min(n, math.MaxUint32)))
	defer h.hold(&held, 0) // the guest's copy takes its place
	b := make([]byte, n)
	h.system.Random(b)
	return b
}

func (h *Host) randomNumber() uint64 { return binary.LittleEndian.Uint64(h.randomBytes(8)) }
