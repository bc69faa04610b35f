# pandas is mostly generated code, which takes much longer to compile with -O2.
optimize=-O1
