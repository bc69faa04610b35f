package guest

import "os"

// Main is the main function of a module. It only runs if the module was built
// without -buildmode=c-shared, which every module needs.
func Main() {
	_, _ = os.Stderr.WriteString(
		"this module was built without -buildmode=c-shared, so its tasks cannot be called: build it with GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared\n")
	os.Exit(2)
}
