package module

import "testing"

func TestInstructionLength_refusesLongForms(t *testing.T) {
	for _, code := range [][]byte{{0x1c, 1, 0x63, typeFuncref}, join([]byte{0xfd, 0x8c, 0}, rep(16, 0))} {
		if _, err := InstructionLength(code); err == nil {
			t.Errorf("% x is accepted", code)
		}
	}
}
