import { state, task, waitFor, workflow } from "windrow";

const version = task("version", () => VERSION); // the test appends its definition

task("waits", async () => {
  const before = state.get("missing", 30);
  state.set("kept", 10);
  return before + (await waitFor("go")) + state.get("kept");
});

workflow("js-flow", { description: "Accepted once" }, () => {
  version();
});
