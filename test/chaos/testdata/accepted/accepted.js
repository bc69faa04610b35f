import { task, waitFor, workflow } from "windrow";

const version = task("version", () => VERSION); // the test appends its definition

task("waits", async () => {
  const before = 40;
  return before + (await waitFor("go"));
});

workflow("js-flow", { description: "Accepted once" }, () => {
  version();
});
