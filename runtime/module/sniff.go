package module

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// magics lists the first bytes of other files that people upload instead of a
// module.
var magics = []struct {
	magic, what, advice string
}{
	{"\x1f\x8b", "gzip data", "decompress it (gunzip), or send it with Content-Encoding: gzip"},
	{"\x28\xb5\x2f\xfd", "zstd data", "decompress it (unzstd), or send it with Content-Encoding: zstd"},
	{"BZh", "bzip2 data", "decompress it (bunzip2)"},
	{"\xfd7zXZ\x00", "xz data", "decompress it (unxz)"},
	{"PK\x03\x04", "a zip archive", archiveAdvice},
	{"7z\xbc\xaf\x27\x1c", "a 7-Zip archive", archiveAdvice},
	{"\x7fELF", "a native Linux program (ELF)", buildAdvice},
	{"MZ", "a native Windows program", buildAdvice},
	{"\xcf\xfa\xed\xfe", "a native macOS program (Mach-O)", buildAdvice},
	{"\xce\xfa\xed\xfe", "a native macOS program (Mach-O)", buildAdvice},
	{"\xca\xfe\xba\xbe", "a Java class or a macOS universal program", buildAdvice},
	{"!<arch>\n", "a library archive (.a, .lib or .rlib)", "link it into a program; " + buildAdvice},
	{"BC\xc0\xde", "LLVM bitcode", "link it into a program; " + buildAdvice},
	{"\x00aot", "code compiled ahead of time for WAMR", "upload the .wasm file from which it was compiled"},
	{"wasmer", "code compiled ahead of time for Wasmer", "upload the .wasm file from which it was compiled"},
	{"WASMER", "code compiled ahead of time for Wasmer", "upload the .wasm file from which it was compiled"},
	{"%PDF", "a PDF file", uploadAdvice},
	{"version https://git-lfs", "a Git LFS pointer instead of the file", "fetch the file first (git lfs pull)"},
	{"AGFzbQ", "a Wasm module in base64", "decode it first (base64 -d)"},
	{"data:application/wasm", "a data URL", "decode it first, and upload the bytes"},
}

const buildAdvice = "build a module for wasm32-wasip1 (Go: GOOS=wasip1 GOARCH=wasm go build; Rust: cargo build --target wasm32-wasip1; C: " +
	"clang --target=wasm32-wasip1) and upload that .wasm file"

// uploadAdvice is for files that do not show what the user wants to run.
const uploadAdvice = "upload Python or JavaScript code as a .py or .js file with windrow push, or a .wasm file that was built for wasm32-wasip1"

const archiveAdvice = "unpack it, and use windrow push with the .wasm file or the folder of source code in it"

// sources lists the beginnings of texts that people upload instead of a module.
var sources = []struct {
	begin, what, advice string
}{
	{"(module", "a module in text form (WAT)", "convert it to the binary format first (wat2wasm FILE.wat, or wasm-tools parse)"},
	{"(component", "a component in text form", "convert it to the binary format first (wasm-tools parse)"},
	{"{", "JSON", uploadAdvice},
	{"[", "JSON", uploadAdvice},
	{"<", "HTML or XML, perhaps the error page of a failed download", "check the file, and download it again"},
	{"#!", "a script", uploadAdvice},
	{"package ", "Go source", "compile it: GOOS=wasip1 GOARCH=wasm go build -o task.wasm"},
	{"#include", "C or C++ source", "compile it: clang --target=wasm32-wasi --sysroot=/usr -Os -s -o task.wasm FILE"},
	{"fn ", "Rust source", "compile it: cargo build --release --target wasm32-wasip2"},
	{"use ", "Rust source", "compile it: cargo build --release --target wasm32-wasip2"},
	{"import ", "JavaScript, TypeScript or Python source", scriptAdvice},
	{"export ", "JavaScript or TypeScript source", javaScriptAdvice},
	{"const ", "JavaScript or TypeScript source", javaScriptAdvice},
	{"let ", "JavaScript or TypeScript source", javaScriptAdvice},
	{"var ", "JavaScript or TypeScript source", javaScriptAdvice},
	{"function ", "JavaScript or TypeScript source", javaScriptAdvice},
	{"async ", "JavaScript, TypeScript or Python source", scriptAdvice},
	{"\"use strict\"", "JavaScript source", javaScriptAdvice},
	{"'use strict'", "JavaScript source", javaScriptAdvice},
	{"def ", "Python source", pythonAdvice},
	{"from ", "Python source", pythonAdvice},
	{`"""`, "Python source", pythonAdvice},
}

const (
	pythonAdvice     = "upload it with windrow push FILE.py"
	javaScriptAdvice = "upload it with windrow push FILE.js (TypeScript: compile it to JavaScript first)"
	scriptAdvice     = "upload it as a .py or .js file with windrow push (TypeScript: compile it to JavaScript first)"
)

const wasmMagic = "\x00asm"

// sniff checks the first eight bytes. If they are not the header of a core
// module, the error says what kind of file it is.
func sniff(b []byte) error {
	switch {
	case len(b) == 0:
		return refuse(CodeEmpty, "", 0, "the file is empty: send the .wasm file as the request body (curl --data-binary @FILE)")
	case len(b) < 8 && bytes.HasPrefix([]byte(wasm.Header), b):
		return refuse(wasm.CodeTruncated, "", len(b), "the file ends after %d bytes, within its header: it is incomplete, so send it again", len(b))
	case !bytes.HasPrefix(b, []byte(wasmMagic)):
		what, advice := guess(b)
		return refuse(CodeNotWasm, "", 0, "not a WebAssembly module but %s; %s", what, advice)
	case len(b) < 8:
		return refuse(wasm.CodeTruncated, "", len(b), "the file ends after %d bytes, within its header: it is incomplete, so send it again", len(b))
	case b[6] == 1 && b[7] == 0:
		return refuse(wasm.CodeUnsupported, "", 4, "this component has another binary format than that of WASI 0.2: build it again with a current toolchain")
	case !bytes.Equal(b[4:8], []byte{1, 0, 0, 0}):
		return refuse(wasm.CodeInvalid, "", 4, "version %d of the binary format is not supported; the version must be 1",
			uint32(b[4])|uint32(b[5])<<8|uint32(b[6])<<16|uint32(b[7])<<24)
	}
	return nil
}

// guess returns the kind of a file from its beginning.
func guess(b []byte) (what, advice string) {
	for _, m := range magics {
		if bytes.HasPrefix(b, []byte(m.magic)) {
			return m.what, m.advice
		}
	}
	if len(b) > 262 && string(b[257:262]) == "ustar" {
		return "a tar archive", archiveAdvice
	}
	head := b[:min(len(b), 512)]
	if !text(head, len(head) == len(b)) {
		return fmt.Sprintf("an unknown kind of file (it starts with % x)", b[:min(len(b), 8)]), uploadAdvice
	}
	begin := bytes.TrimLeft(bytes.TrimPrefix(head, []byte("\xef\xbb\xbf")), " \t\r\n")
	begin = skipComments(begin)
	for _, s := range sources {
		if bytes.HasPrefix(begin, []byte(s.begin)) {
			return s.what, s.advice
		}
	}
	return "text", uploadAdvice
}

// skipComments removes leading comments in the syntax of C, Lisp and shell.
func skipComments(b []byte) []byte {
	for {
		switch {
		case bytes.HasPrefix(b, []byte("//")), bytes.HasPrefix(b, []byte(";;")),
			bytes.HasPrefix(b, []byte("# ")):
			_, b, _ = bytes.Cut(b, []byte("\n"))
		case bytes.HasPrefix(b, []byte("/*")):
			_, b, _ = bytes.Cut(b, []byte("*/"))
		default:
			return b
		}
		b = bytes.TrimLeft(b, " \t\r\n")
	}
}

// text reports whether b looks like text. If whole is false, the last character
// can be incomplete.
func text(b []byte, whole bool) bool {
	for len(b) > 0 {
		r, n := utf8.DecodeRune(b)
		if r == utf8.RuneError && n == 1 {
			return !whole && len(b) < utf8.UTFMax
		}
		if r < ' ' && r != '\n' && r != '\r' && r != '\t' && r != '\f' {
			return false
		}
		b = b[n:]
	}
	return true
}
