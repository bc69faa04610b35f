source "$recipes/libpq/library.sh"
export CPPFLAGS=-D__sun # psycopg does not know this platform. The macro only selects the header for the order of bytes.
constraints=/dev/null   # it pins its own setuptools
