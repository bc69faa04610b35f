import { task, workflow } from "windrow";

const add = task("add", (n) => n + 1);

task("children", async (n) => {
  for (let i = 0; i < 5; i++) n = await add.delay(n).get();
  return n;
});

workflow("javascript", () => {
  let n = 0;
  for (let i = 0; i < 5; i++) n = add(n);
});
