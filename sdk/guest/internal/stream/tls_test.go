package stream

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/abi"
)

func TestStartTLS_readsOnlyTheAnswer(t *testing.T) {
	for answer, want := range map[string]string{
		abi.TLSAnswer + "ok\ngreeting": "<nil> greeting", abi.TLSAnswer + "certificate expired\n": "TLS: certificate expired", "220 mail\n": "not encrypted",
	} {
		guest, host := net.Pipe()
		go func() {
			defer host.Close()
			if line, _ := bufio.NewReader(host).ReadString('\n'); line == abi.TLSRequest+"verify \n" {
				_, _ = io.WriteString(host, answer)
			}
		}()
		err := StartTLS(guest)
		if rest, _ := io.ReadAll(guest); !strings.Contains(fmt.Sprintf("%v %s", err, rest), want) {
			t.Errorf("%q gives %v, and leaves %q", answer, err, rest)
		}
	}
}
