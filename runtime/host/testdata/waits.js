import { context, sleep, task, waitFor } from "windrow";

task("steps", async function steps() {
  const kept = [];
  const { signal } = context;
  for (let i = 0; i < 7; i++) {
    kept.push(`${Math.random()} ${Date.now()}`);
    console.log(kept[i]);
    await Promise.race([sleep("1h"), waitFor(`s${i}`)]);
    if (context.attempt !== i + 2 || signal.aborted) throw new Error("this is the old attempt");
  }
  return kept;
});

task("timer", () => Promise.race([waitFor("a"), new Promise((resolve) => setTimeout(resolve, 60_000))]));

task("background", () => {
  waitFor("note").then(console.log);
  return sleep("1h").finally(() => sleep("1h"));
});
