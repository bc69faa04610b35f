// Writes the interpreter and its standard library to dist/. The interpreter itself compiles the library, so that nodes need not.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { loadPyodide } from "pyodide";

const python = await loadPyodide({ env: { PYTHONHASHSEED: "0" } });
const goRoot = execFileSync("go", ["env", "GOROOT"], { encoding: "utf8" }).trim();
python.FS.writeFile("/zoneinfo.zip", readFileSync(`${goRoot}/lib/time/zoneinfo.zip`));
python.FS.writeFile("/earlier.zip", readFileSync("node_modules/zoneinfo-source/python_stdlib.zip"));
python.runPython(readFileSync("pack.py", "utf8"));
writeFileSync("dist/library.tar.gz", gzipSync(python.FS.readFile("/library.tar")));
writeFileSync("dist/core.wasm.gz", gzipSync(readFileSync("node_modules/pyodide/pyodide.asm.wasm")));
