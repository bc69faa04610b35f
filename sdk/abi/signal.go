package abi

import (
	"fmt"
	"strings"
)

// CheckSignal returns an error unless name is valid for a signal.
func CheckSignal(name string) error {
	const allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.:-"
	if name == "" || len(name) > 128 || strings.Trim(name, allowed) != "" {
		return fmt.Errorf("invalid signal name %.130q: use up to 128 of A-Z, a-z, 0-9, _, ., : and -", name)
	}
	return nil
}
