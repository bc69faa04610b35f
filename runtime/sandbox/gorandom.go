package sandbox

import (
	"encoding/binary"
	"io"
	mathrand "math/rand/v2"
)

// goRandom is the place of the random generator of Go's runtime in a guest's
// memory. It is the source of math/rand, of hash seeds and of the order of maps.
// The runtime seeds it once, during initialization. So without a new seed, all
// attempts that start from one image would draw the same numbers.
type goRandom struct {
	at int // offset of the state's seed; 0 if the guest has no such generator
}

// Layout of internal/chacha8rand.State: buf [32]uint64, seed [4]uint64, and i, n
// and c, which are uint32. The generator refills buf when i reaches n. If c is
// then lastBlock, it takes its next seed from the end of buf.
const (
	goSeed      = 32
	goBuffer    = 32 * 8
	goState     = goSeed + 3*4
	lastBlock   = 12
	lastUsed    = 28
	blockValues = 32
	seedValues  = 4*blockValues - goSeed/8 // values drawn from one seed
	goSeeds     = 16                       // values of the global generator to consider
	goReseeds   = 64                       // new seeds during the initialization to consider
)

// findGoRandom finds the generator that was seeded with the random bytes that
// the initialization has drawn. It takes some milliseconds.
func findGoRandom(memory, drawn []byte) (goRandom, bool) {
	if len(drawn) != goSeed {
		return goRandom{}, false
	}
	seeds := possibleSeeds([goSeed]byte(drawn))
	for at := goBuffer; at+goState <= len(memory); at += 8 {
		first := binary.LittleEndian.Uint64(memory[at:])
		if first == 0 {
			continue
		}
		if seed, ok := seeds[first]; ok && isGoState(memory, at, seed) {
			return goRandom{at}, true
		}
	}
	return goRandom{}, false
}

// possibleSeeds returns the seeds that the generator can have after the
// initialization, by their first 8 bytes. The runtime seeds a global generator
// with the random bytes, draws some hash keys, and then the seed of this one. The
// initialization of packages draws further numbers.
func possibleSeeds(drawn [goSeed]byte) map[uint64][goSeed]byte {
	seeds := make(map[uint64][goSeed]byte, goSeeds*goReseeds)
	global := mathrand.NewChaCha8(drawn)
	var outputs [8 * goSeeds]byte
	for i := 0; i < len(outputs); i += 8 {
		binary.LittleEndian.PutUint64(outputs[i:], global.Uint64())
	}
	for i := 0; i+goSeed <= len(outputs); i += 8 {
		seed := [goSeed]byte(outputs[i:])
		for range goReseeds {
			seeds[binary.LittleEndian.Uint64(seed[:])] = seed
			seed = nextGoSeed(seed)
		}
	}
	return seeds
}

// nextGoSeed returns the seed that follows after seedValues numbers.
func nextGoSeed(seed [goSeed]byte) [goSeed]byte {
	g := mathrand.NewChaCha8(seed)
	for range seedValues + 1 {
		g.Uint64()
	}
	state, err := g.MarshalBinary()
	if err != nil || len(state) < goSeed {
		return seed
	}
	return [goSeed]byte(state[len(state)-goSeed:])
}

// isGoState reports whether the seed at an offset belongs to a generator, and is
// not just a copy of its seed.
func isGoState(memory []byte, at int, seed [goSeed]byte) bool {
	if at < goBuffer || at+goState > len(memory) {
		return false
	}
	after := memory[at+goSeed:]
	i, n, c := binary.LittleEndian.Uint32(after), binary.LittleEndian.Uint32(after[4:]), binary.LittleEndian.Uint32(after[8:])
	if i > n || n != blockValues && n != lastUsed || c%4 != 0 || c > lastBlock {
		return false
	}
	g := mathrand.NewChaCha8(seed)
	for range c / 4 * blockValues {
		g.Uint64()
	}
	return g.Uint64() == binary.LittleEndian.Uint64(memory[at-goBuffer:])
}

// renew gives the generator a new seed, which it takes before its next number.
func (g goRandom) renew(memory []byte, random io.Reader) {
	_, _ = random.Read(memory[g.at-goSeed : g.at]) // never fails
	state := memory[g.at+goSeed:]
	binary.LittleEndian.PutUint32(state, lastUsed)
	binary.LittleEndian.PutUint32(state[4:], lastUsed)
	binary.LittleEndian.PutUint32(state[8:], lastBlock)
}
