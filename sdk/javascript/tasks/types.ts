// make lint compiles this file to test the declarations.
import { schema, task } from "./windrow/index.js";

const find = task("find", async (id: number, tags?: string[]) => ({ id, tags, at: new Date() }));
const greet = task("greet", { params: schema.object({ name: schema.string() }) }, ({ name }) => name.length);
task("untyped", (value) => value);
task("unknown", (value: unknown, more: Record<string, any>) => {});

export const at: string = (await find.delay(1).get()).at;
export const length: number = await greet.delay({ name: "Ada" }).get();
// @ts-expect-error: the argument is a number
find.delay("1");
// @ts-expect-error: a Date arrives as a string
task("late", (order: { due: Date }) => order.due.getTime());
// @ts-expect-error: a Set cannot be sent
task("count", (ids: Set<number>) => ids.size);
