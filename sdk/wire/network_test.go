package wire

import "testing"

func TestNetworkAllows_matchesWholeLabels(t *testing.T) {
	list := []string{"*.Example.com", "api.shop.example", "93.184.216.34"}
	for host, want := range map[string]bool{
		"a.example.com": true, "a.b.EXAMPLE.com": true, "api.shop.example": true, "93.184.216.34": true,
		"example.com": false, "evilexample.com": false, "a.example.com.evil.example": false, "x.api.shop.example": false,
		"evil.example/.example.com": false, ".example.com": false, "::1%.example.com": false,
	} {
		if NetworkAllows(list, host) != want {
			t.Errorf("%s: want %v", host, want)
		}
	}
	if public := []string{NetworkPublic}; !NetworkAllows(public, "any.example") || NetworkAllows(public, "warehouse") || CheckNetwork(append(list, public...)) != nil {
		t.Error("public is wrong")
	}
	for _, pattern := range []string{"*", "*.com", "a.*.com", "https://a.example", "a.example:443", "warehouse", ""} {
		if CheckNetwork([]string{pattern}) == nil {
			t.Errorf("%q is accepted", pattern)
		}
	}
}
