// Runs the task that a file exports in Node.js, and prints its result.
import { run } from "../../../sdk/javascript/tasks/windrow/testing.js";

const { result } = await run((await import(process.argv[2])).default);
process.stdout.write(JSON.stringify(result), () => process.exit());
