/** Lets a class be called without new. */
export const callable = (Class) => new Proxy(Class, { apply: (_, self, args) => new Class(...args) });

/** Returns a function that passes the outcome of another one to its last argument, in the style of Node.js. */
export const withCallback =
  (run) =>
  (...args) => {
    const callback = args.pop();
    if (typeof callback !== "function") throw new TypeError("the last argument must be a callback");
    try {
      process.nextTick(callback, null, run(...args));
    } catch (error) {
      process.nextTick(callback, error);
    }
  };

/** Like withCallback, but the function returns the result if it gets no callback. */
export const withOptionalCallback =
  (run) =>
  (...args) =>
    typeof args.at(-1) === "function" ? withCallback(run)(...args) : run(...args);
