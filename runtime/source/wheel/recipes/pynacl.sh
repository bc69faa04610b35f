# PyNaCl contains libsodium, but its own build would run test programs. So the recipe compiles the portable code directly.
build_libraries() {
	local sodium=$work/source/src/libsodium sources
	cp -r "$sodium"/src/libsodium/include/sodium{,.h} "$prefix/include/"
	cp "$sodium/builds/msvc/version.h" "$prefix/include/sodium/"
	mapfile -t sources < <(find "$sodium/src/libsodium" -name '*.c')
	# For Emscripten, it would ask JavaScript for random bytes. getentropy keeps no state, which attempts would share.
	local random=(-U__EMSCRIPTEN__ -DHAVE_LINUX_COMPATIBLE_GETRANDOM -include getrandom.h)
	mkdir -p objects && cd objects
	echo '#define getrandom(buffer, size, flags) (getentropy(buffer, size) ? -1 : (int)(size))' >getrandom.h
	wasm-cc -c "${sources[@]}" "${random[@]}" "-I$prefix/include/sodium" -fvisibility=hidden -fno-strict-aliasing -fno-strict-overflow \
		-D{_GNU_SOURCE,CONFIGURED,SODIUM_STATIC,NATIVE_LITTLE_ENDIAN,HAVE_C_VARARRAYS,HAVE_INLINE_ASM,HAVE_WEAK_SYMBOLS,HAVE_POSIX_MEMALIGN}
	llvm-ar rc "$prefix/lib/libsodium.a" ./*.o
	license libsodium "$sodium/LICENSE"
}
export SODIUM_INSTALL=system
