#!/usr/bin/env bash
# build.sh CACHE PACKAGE OUT builds a wheel for pyemscripten_2026_0 with the package's own build system, and puts it into the folder OUT.
# PACKAGE is a requirement or the path of a source archive. README.md explains recipes.
# NUMPY_WHEEL is the path of numpy for that platform. With KEEP_BUILD, the build folder stays, as it does after a failure.
set -euo pipefail
cache=$1 package=$2 out=$3
scripts=$(cd "$(dirname "$0")" && pwd)
recipes=${scripts%/*}/recipes sdk=$cache/sdk downloads=$cache/downloads jobs=${JOBS:-$(nproc)}
source "$scripts/sources.sh"
source "$scripts/toolchain.sh"

fail() {
	echo "$*" >&2
	exit 1
}

# once FOLDER FUNCTION runs a function, unless the same code has succeeded for this folder. So a second try continues where the first has failed.
once() {
	! declare -f "$2" | cmp --quiet - "$1/.$2" || return 0
	("$2")
	declare -f "$2" >"$1/.$2"
}

# license NAME FILE... adds the license of a library to the wheel.
license() { install -D --mode=644 --target-directory="$work/licenses/$1" "${@:2}"; }

# cmake_library FOLDER OPTION... builds a static library, and installs it in $prefix.
cmake_library() {
	LDFLAGS='' cmake -S "$1" -B "$1.build" -G Ninja -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=wasm32 -DCMAKE_BUILD_TYPE=Release -DBUILD_SHARED_LIBS=OFF \
		-DCMAKE_C_FLAGS=-fvisibility=hidden "-DCMAKE_AR=$cache/tools/bin/llvm-ar" "-DCMAKE_RANLIB=$cache/tools/bin/llvm-ranlib" \
		"-DCMAKE_INSTALL_PREFIX=$prefix" -DCMAKE_INSTALL_LIBDIR:PATH=lib "-DCMAKE_PREFIX_PATH=$prefix" -DCMAKE_FIND_USE_CMAKE_SYSTEM_PATH=OFF \
		-DCMAKE_FIND_USE_SYSTEM_ENVIRONMENT_PATH=OFF "-DCMAKE_MAKE_PROGRAM=$cache/tools/bin/ninja" "${@:2}"
	ninja -C "$1.build" -j"$jobs" install
}

# A recipe can replace these.
build_libraries() { :; }
patch_source() { :; }
settings=() optimize=-O2 constraints=$recipes/constraints.txt

find_archive() {
	if [ -f "$package" ]; then
		archive=$package
	else
		archive=$(python "$scripts/download.py" "$package" "$downloads")
	fi
	local file=${archive##*/} pinned
	pinned=$(checksum "$file")
	[ -z "$pinned" ] || [ "$pinned  -" = "$(sha256sum <"$archive")" ] || fail "$archive does not have the pinned checksum: delete it, and try again"
	name=$(tr 'A-Z_.' 'a-z--' <<<"${file%-*}")
	work=$cache/build/${file%.tar.gz} prefix=$work/prefix
}

unpack_package() {
	rm -rf source unpacked && mkdir -p unpacked "$prefix"/{bin,include,lib}
	python -c 'import shutil, sys; shutil.unpack_archive(sys.argv[1], "unpacked")' "$archive"
	mv unpacked/* source && cd source
	patch_source
	cp "$sdk"/include/{zlib,zconf}.h "$prefix/include/"
	llvm-ar rc "$prefix/lib/libz.a" # for build systems that look for it: the interpreter has its functions
}

# native COMMAND... runs a Python for this machine, although the environment describes the other platform.
native() { env -u PYTHONPATH -u _PYTHON_SYSCONFIGDATA_NAME -u _PYTHON_HOST_PLATFORM "$@"; }

install_build_requirements() {
	native python -m venv --without-pip venv
	local hook versions=()
	[ -z "$(checksum "${archive##*/}")" ] || versions=(--constraint "$constraints")
	for hook in requires more_requires; do
		(cd source && ../venv/bin/python "$scripts/backend.py" "$hook" "$work/requirements.txt")
		[ ! -s requirements.txt ] || native python -m pip --python venv/bin/python install --quiet --no-compile "${versions[@]}" -r requirements.txt
	done
	local site=venv/lib/python3.14/site-packages
	[ -d $site/numpy ] || return 0
	# Packages ask the installed numpy for its headers and static libraries. Those must be for Wasm.
	[ -n "${NUMPY_WHEEL:-}" ] || fail "$name needs the headers of numpy: build numpy first"
	python -m zipfile --extract "$NUMPY_WHEEL" numpy
	(cd numpy && cp -r --parents numpy/_core/{include,lib} numpy/random/lib "../$site")
}

use_c() {
	export CC=$sdk/bin/wasm-cc CXX=$sdk/bin/wasm-c++ AR=llvm-ar RANLIB=llvm-ranlib WASM_STRIP=--strip-all
	export LDSHARED="$CC -shared" LDCXXSHARED="$CXX -shared" PKG_CONFIG_LIBDIR=$prefix/lib/pkgconfig
	export PYTHONPATH=$sdk/settings _PYTHON_SYSCONFIGDATA_NAME=_sysconfigdata__emscripten_wasm32-emscripten _PYTHON_HOST_PLATFORM=pyemscripten_2026_0_wasm32
}

use_meson() {
	cat >cross.ini <<-END
		[binaries]
		c = '$CC'
		cpp = '$CXX'
		ar = 'llvm-ar'
		strip = 'llvm-strip'
		pkg-config = 'pkg-config'
		python = '$work/venv/bin/python'
		[host_machine]
		system = 'emscripten'
		cpu_family = 'wasm32'
		cpu = 'wasm32'
		endian = 'little'
		[properties]
		needs_exe_wrapper = true
		skip_sanity_check = true
		longdouble_format = 'IEEE_QUAD_LE'
	END
	settings+=("setup-args=--cross-file=$work/cross.ini" "compile-args=-j$jobs" "build-dir=$work/meson")
}

use_rust() {
	once "$cache/rust" install_rust
	export PATH=$cache/rust/bin:$PATH CARGO_HOME=${CARGO_HOME:-$HOME/.cargo} CARGO_BUILD_JOBS=$jobs CARGO_TARGET_DIR=$work/cargo
	export CARGO_BUILD_TARGET=wasm32-unknown-emscripten CARGO_TARGET_WASM32_UNKNOWN_EMSCRIPTEN_LINKER=$CC
	export HOST_CC=clang "CARGO_TARGET_$(uname -m | tr a-z A-Z)_UNKNOWN_LINUX_GNU_LINKER=clang"
	export PYO3_CONFIG_FILE=$sdk/pyo3.txt MATURIN_PYEMSCRIPTEN_PLATFORM_VERSION=2026_0
	manifest=$(cd source && python "$scripts/backend.py" cargo_manifest)
	cargo fetch --manifest-path "$manifest" --target "$CARGO_BUILD_TARGET"
	local flags=(-Crelocation-model=pic -Clink-arg=-shared "--remap-path-prefix=$cache=/windrow") crates
	for crates in "$CARGO_HOME"/registry/src/*; do
		flags+=("--remap-path-prefix=$crates=/crates")
	done
	export CARGO_TARGET_WASM32_UNKNOWN_EMSCRIPTEN_RUSTFLAGS=${flags[*]}
}

# add_rust_licenses adds the licenses of the standard library, and of the packages that are linked.
add_rust_licenses() {
	local crate version folder
	license rust "$cache"/rust/share/doc/rust/licenses/{Apache-2.0,MIT}.txt
	cargo tree --manifest-path "$manifest" --edges normal,no-proc-macro --prefix none --format '{p} {l}' | sed 's/ (.*)//' | sort -u >crates.txt
	license rust crates.txt
	while read -r crate version _; do
		for folder in "$CARGO_HOME"/registry/src/*/"$crate-${version#v}"; do
			[ ! -d "$folder" ] || find "$folder" -maxdepth 1 -type f \( -iname 'licen[cs]e*' -o -iname 'copy*' -o -iname 'notice*' \) \
				-exec install -D --mode=644 --target-directory="licenses/rust/$crate" {} +
		done
	done <crates.txt
}

[[ $cache != *[[:space:]]* ]] || fail "build systems cannot work in $cache: set XDG_CACHE_HOME to a folder without spaces"
mkdir -p "$downloads" "$out"
exec 9>"$cache/lock" && flock 9
unset CFLAGS CXXFLAGS CPPFLAGS LDFLAGS RUSTFLAGS PKG_CONFIG_PATH PYTHONHOME PYTHONPATH
export PATH=$sdk/bin:$cache/tools/bin:$PATH SOURCE_DATE_EPOCH=315532800 PYTHONHASHSEED=0 LC_ALL=C.UTF-8 PIP_ROOT_USER_ACTION=ignore
once "$cache/tools" install_tools
once "$sdk" install_sdk
install_wrappers
find_archive
mkdir -p "$work" && cd "$work"
[ ! -f "$recipes/$name.sh" ] || source "$recipes/$name.sh"
once . unpack_package
use_c
! grep -qsE '"(maturin|setuptools[-_]rust)' source/pyproject.toml || use_rust
! grep -qs mesonpy source/pyproject.toml || use_meson
once . build_libraries
once . install_build_requirements

rm -rf wheel && mkdir wheel
export PATH=$work/venv/bin:$prefix/bin:$PATH WASM_CFLAGS="-DNDEBUG $optimize" CPPFLAGS="-I$prefix/include ${CPPFLAGS:-}" LDFLAGS="-L$prefix/lib ${LDFLAGS:-}"
(cd source && python "$scripts/backend.py" build "$work/wheel" "${settings[@]}")
[ -z "${manifest:-}" ] || add_rust_licenses
native python "$scripts/repack.py" wheel/*.whl "$work" "$cache" "$out"
[ -n "${KEEP_BUILD:-}" ] || rm -rf "$work"
