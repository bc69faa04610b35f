// Places in which a wait must lead to a snapshot. The list of functions in runtime/language/javascript/waits.txt comes from them.
import { task } from "windrow";
import { Attempt } from "/sdk/windrow/src/attempt.js";

let attempt;
const { run } = Attempt.prototype;
Attempt.prototype.run = function () {
  return run.call((attempt = this));
};

function w() {
  attempt.host.call(40, '{"after":1}');
  return 7;
}

function idle() {
  return new Promise((resolve) => (attempt.idle = () => resolve(w()) ?? true));
}

const deep = (n) => (n ? deep(n - 1) : w());

const PLACES = {
  plain: w,
  idle,
  deep: () => deep(500),
  methods: () => w.call(null) + w.apply(null, []) - w.bind(null)(...[1]),
  arrays: () => [1].map(w)[0],
  promises: () => new Promise((resolve) => resolve(w())).then(w),
  async: async () => w() + (await idle()) - w(),
  timer: () => new Promise((resolve) => setTimeout(() => resolve(w()))),
  "log: not listed": () => JSON.parse("1", w),
};

task("places", () => Object.keys(PLACES));

task("visit", async (place) => {
  for (let i = 0; i < 4; i++) w(); // the first waits stay in the log
  return (await PLACES[place]()) === w();
});

task("steps", async () => {
  for (;;) await idle();
});
