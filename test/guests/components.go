package guests

import "embed"

//go:embed components/*.wasm
var components embed.FS

// Component returns a component of the folder components, where its source says what it does. Its build.sh builds them again.
func Component(name string) []byte {
	b, err := components.ReadFile("components/" + name + ".wasm")
	if err != nil {
		panic(err)
	}
	return b
}
