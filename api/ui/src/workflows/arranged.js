import { boxesOf } from './boxes.js';
import { layered } from './layers.js';
import url from './layout.worker.js?worker&url';

// With more boxes, the layout for large graphs is used.
const MOST = 90;
// It takes milliseconds for this number of boxes, which is less than a worker needs to start.
const QUICK = 2000;

// The Content-Security-Policy allows this policy to create workers. It only
// returns the address of the script above.
const trusted =
  globalThis.trustedTypes?.createPolicy('windrow-worker', { createScriptURL: () => url }).createScriptURL('') ?? url;

let worker;
let last = 0;
const open = new Map(); // {done, fail} by number

function start() {
  worker = new Worker(trusted, { type: 'module' });
  worker.onmessage = ({ data }) => {
    open.get(data.number)?.done(data.drawn);
    open.delete(data.number);
  };
  worker.onerror = (event) => {
    for (const { fail } of open.values()) fail(new Error(event.message || 'its script could not be loaded'));
    open.clear();
    worker = undefined; // the next graph tries again
  };
}

/**
 * arranged places the nodes of a plan in layers from left to right. It returns
 * {width, height, boxes, edges, frames}. The frames are the unfolded groups; a
 * large graph has none.
 */
export async function arranged(plan, folded) {
  const { all, links } = boxesOf(plan, folded);
  const large = all.size > MOST;
  if (large && all.size <= QUICK) {
    await new Promise((next) => setTimeout(next)); // the browser first shows what is around the graph
    return layered(all, links);
  }
  if (!worker) start();
  return new Promise((done, fail) => {
    open.set(++last, { done, fail });
    worker.postMessage({ number: last, all, links, large });
  });
}
