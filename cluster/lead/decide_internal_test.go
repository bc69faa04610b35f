package lead

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestDecider_warnsOnlyOfRepeatedFailures(t *testing.T) {
	var log bytes.Buffer
	d := &decider{log: slog.New(slog.NewTextHandler(&log, nil)), wake: make(chan struct{}, 1), busy: map[decisionKey]bool{}, delays: map[decisionKey]*retryDelay{}}
	for n := range uint32(100) {
		d.retryLater(t.Context(), decisionKey{n: n}, errors.New("the leader was lost"))
	}
	if log.Len() > 0 {
		t.Errorf("first failures are logged: %.200s", &log)
	}
	d.retryLater(t.Context(), decisionKey{n: 7}, errors.New("the disk is damaged"))
	if lines := strings.Count(log.String(), "\n"); lines != 1 {
		t.Errorf("a second failure is logged %d times", lines)
	}
}
