// Arranges graphs outside of the page's main thread, which would not react
// meanwhile.
import { layered } from './layers.js';
import { arrange } from './layout.js';

onmessage = ({ data: { number, all, links, large } }) =>
  postMessage({ number, drawn: large ? layered(all, links) : arrange(all, links) });
