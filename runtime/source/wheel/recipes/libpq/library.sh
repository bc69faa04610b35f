# Both drivers for PostgreSQL contain libpq as a file of its own. It is the same in both wheels, so an upload has it once.
build_libraries() {
	debian_source postgresql-18_18.6.orig.tar.bz2 postgresql
	cp -rT "$recipes/libpq" postgresql/windrow
	cd postgresql
	patch -p1 <windrow/postgresql.patch
	"$CC" -shared -D_GNU_SOURCE -DFRONTEND -DJSONAPI_USE_PQEXPBUFFER -Iwindrow -Isrc/{include,interfaces/libpq,port,common} \
		src/interfaces/libpq/{fe-{auth,auth-oauth,auth-scram,cancel,connect,exec,lobj,misc,protocol3,secure,trace},libpq-events,pqexpbuffer}.c \
		src/common/{base64,cryptohash,encnames,hmac,ip,jsonapi,link-canary,md5,md5_common,pg_prng,saslprep,scram-common,sha1,sha2,string,unicode_norm,wchar}.c \
		src/port/{chklocale,noblock,pgstrcasecmp,snprintf}.c windrow/*.c -o "$prefix/lib/libpq.so"
	install -D "$prefix/lib/libpq.so" "$work/extra/libpq.libs/libpq.so"
	cp windrow/{combine,pg_config}.h src/include/postgres_ext.h src/interfaces/libpq/libpq-{fe,events}.h "$prefix/include/"
	install -D src/include/libpq/libpq-fs.h "$prefix/include/libpq/libpq-fs.h"
	install /dev/stdin "$prefix/bin/pg_config" <<-END
		#!/bin/sh
		case \$1 in --version) echo PostgreSQL 18.6 ;; --libdir) echo $prefix/lib ;; --includedir*) echo $prefix/include ;; esac
	END
	license libpq COPYRIGHT
	license "$name" "$recipes"/licenses/{gpl,lgpl}-3.0.txt
}
