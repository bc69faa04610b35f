# Installs the compilers in $cache/tools and $cache/rust, and the headers of the platform in $cache/sdk. build.sh includes this file.

core=pyodide-314.0.8.tgz # the interpreter, as an npm package

# conda_install FOLDER PACKAGE... installs programs from conda-forge.
conda_install() {
	local manager
	manager=$(command -v micromamba || command -v mamba || command -v conda) ||
		fail "the compilers come from conda-forge: install micromamba, mamba or conda"
	echo "installing ${*:2}"
	rm -rf "$1"
	"$manager" create --quiet --yes --override-channels --channel conda-forge --prefix "$@"
}

# Emscripten brings clang, Node.js and the headers of the C and C++ libraries. Its own programs are not used.
install_tools() {
	conda_install "$cache/tools" python=3.14.8 pip=26.2.1 emscripten=4.0.9 clang=21.1.8 zlib=1.3.2 cmake make ninja patch perl pkg-config
}

install_rust() {
	conda_install "$cache/rust" rust=1.93.1 rust-std-wasm32-unknown-emscripten=1.93.1
}

install_sdk() {
	local system=("$cache"/tools/lib/emscripten-*/system)
	rm -rf "$sdk" && mkdir -p "$sdk"/{bin,core,include,libc,settings} && cd "$sdk"
	cp -r "$system"/lib/libc/musl/{include,arch/generic,arch/emscripten}/. "$system"/include/. libc/
	cp -rT "$system/include/compat" compat
	cp -rT "$system/lib/libcxx/include" c++
	cp "$system"/lib/libcxxabi/include/*.h c++/
	cp -rT "$cache/tools/include/python3.14" python
	cp "$cache"/tools/include/{zlib,zconf}.h include/

	[ -f "$downloads/$core" ] || npm pack --silent --pack-destination "$downloads" "$(sed 's/-/@/; s/.tgz$//' <<<"$core")"
	unpack "$core" core
	python "$scripts/platform_settings.py" core/python_stdlib.zip "$cache/tools/include/python3.14/pyconfig.h" "$sdk"
	node -e 'const m = new WebAssembly.Module(fs.readFileSync("core/pyodide.asm.wasm"))
		for (const symbol of [...WebAssembly.Module.exports(m), ...WebAssembly.Module.imports(m)]) console.log(symbol.name)' >core.symbols
	rm -r core
	printf '%s\n' implementation=CPython version=3.14 shared=false pointer_width=32 suppress_build_script_link_lines=true >pyo3.txt
}

install_wrappers() {
	install "$scripts/wasm-cc" "$sdk/bin/wasm-cc"
	ln -sf wasm-cc "$sdk/bin/wasm-c++"
}
