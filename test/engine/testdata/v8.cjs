// Reads modules from stdin, each after its length in four bytes, and prints V8's verdict on each in one line.
//
//   v8.cjs validate     prints true or false
//   v8.cjs run A B ...  calls the exports "0", "1", ... with each pair of i64, and prints the results or "trap"
const fs = require("node:fs");
const v8 = require("node:v8");

// Libraries have arithmetic in constant expressions, which later versions allow by default.
if (process.versions.node.startsWith("20.")) v8.setFlagsFromString("--experimental-wasm-extended-const");

const [command, ...args] = process.argv.slice(2);

function call(f, a, b) {
  try {
    return BigInt.asUintN(64, f(BigInt(a), BigInt(b)));
  } catch (error) {
    if (error instanceof WebAssembly.RuntimeError) return "trap";
    throw error;
  }
}

function run(bytes) {
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes));
  const results = [];
  for (let name = 0; name in exports; name++) {
    for (let i = 0; i < args.length; i += 2) results.push(call(exports[name], args[i], args[i + 1]));
  }
  return results.join(" ");
}

const judge = { run, validate: WebAssembly.validate }[command];
const lines = [];
for (let rest = fs.readFileSync(0); rest.length > 0;) {
  const end = 4 + rest.readUInt32LE(0);
  lines.push(judge(rest.subarray(4, end)));
  rest = rest.subarray(end);
}
console.log(lines.join("\n"));
