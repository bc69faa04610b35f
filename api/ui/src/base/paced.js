// Minimum pause between two requests in milliseconds. After a slow request, the
// pause is four times as long as the request. So a page uses at most a fifth of
// a busy node's time.
const GAP = 600;
const SHARE = 4;

/**
 * paced wraps a request that many events can trigger. Only one request runs at
 * a time. All calls in the meantime and shortly afterwards lead to one further
 * request. share can return another factor for the pause.
 */
export function paced(read, share) {
  let wanted = false;
  let going = false;
  return async () => {
    wanted = true;
    if (going) return;
    going = true;
    while (wanted) {
      wanted = false;
      const from = performance.now();
      await read();
      await new Promise((done) => setTimeout(done, Math.max(GAP, (share?.() ?? SHARE) * (performance.now() - from))));
    }
    going = false;
  };
}
