# The patch sends BEGIN together with the first query. The LGPL requires that it comes with the wheel.
source "$recipes/libpq/library.sh"
patch_source() {
	patch -p1 <"$recipes/psycopg2.patch"
	license psycopg2 "$recipes/psycopg2.patch"
}
