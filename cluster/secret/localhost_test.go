package secret

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
)

func TestAddress_loopbackMatchesConnectionsToLocalhost(t *testing.T) {
	for _, c := range []*command.Connection{{Type: "tcp", Host: "localhost", Port: 81}, {Type: "http", BaseURL: "http://localhost:81"}} {
		if !newAddress("127.0.0.1", 81).isOf(c) || newAddress("127.0.0.1", 82).isOf(c) || newAddress("127.0.0.2", 81).isOf(c) {
			t.Errorf("%+v matches the wrong addresses", c)
		}
	}
}
