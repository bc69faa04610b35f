# Pillow gets JPEG, WebP, compressed TIFF, fonts and colour profiles. PNG needs only the interpreter's zlib.
build_libraries() {
	debian_source libjpeg-turbo_3.1.3.orig.tar.gz jpeg
	cmake_library jpeg -DBUILD=0 -D{WITH_{SIMD,TURBOJPEG,TOOLS,TESTS},ENABLE_SHARED}=OFF
	license libjpeg-turbo jpeg/{LICENSE.md,README.ijg}

	debian_source libwebp_1.6.0.orig.tar.gz webp
	cmake_library webp -DWEBP_{ENABLE_SIMD,USE_THREAD,BUILD_{ANIM_UTILS,CWEBP,DWEBP,GIF2WEBP,IMG2WEBP,VWEBP,WEBPINFO,WEBPMUX,EXTRAS}}=OFF
	license libwebp webp/{COPYING,PATENTS}

	debian_source tiff_4.7.2.orig.tar.bz2 tiff
	cmake_library tiff -D{tiff-{tools,tests,contrib,docs,cxx},webp}=OFF -DZLIB_LIBRARY="$prefix/lib/libz.a"
	license libtiff tiff/LICENSE.md

	debian_source freetype_2.14.3+dfsg.orig.tar.xz freetype
	cmake_library freetype -DFT_DISABLE_{BZIP2,PNG,HARFBUZZ,BROTLI}=ON
	license freetype freetype/{LICENSE.TXT,docs/FTL.TXT}

	debian_source lcms2_2.19.1.orig.tar.gz lcms
	(cd lcms && "$CC" -c -fvisibility=hidden -DNDEBUG -DCMS_NO_PTHREADS -Iinclude src/*.c && "$AR" rc "$prefix/lib/liblcms2.a" ./*.o)
	cp lcms/include/lcms2.h "$prefix/include/"
	license lcms2 lcms/LICENSE
}
settings=(platform-guessing=disable {zlib,jpeg,webp,tiff,freetype,lcms}=enable)
export CFLAGS="-I$prefix/include" LDFLAGS=-lsharpyuv MAX_CONCURRENCY=$jobs
