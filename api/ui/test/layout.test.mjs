// Tests of the layout of graphs, without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { arrange } from '../src/workflows/layout.js';

test('edges that pass other steps stay inside the drawing', () => {
  const boxes = new Map([...'abcde'].map((id) => [id, { id, width: 132, height: 46 }]));
  for (const links of ['de ab be bc cd ce', 'ce cd bc ab be de']) {
    const pairs = links.split(' ').map((link) => [...link]);
    const { height, edges } = arrange(boxes, pairs);
    for (const { path } of edges) {
      const ys = path.match(/-?[\d.]+/g).filter((_, i) => i % 2);
      assert.ok(
        ys.every((y) => y > 0 && y < height),
        `${path} leaves the height ${height}`,
      );
    }
  }
});
