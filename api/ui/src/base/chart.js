// Options of the chart library for a chart over time.

const FONT = '12px Inter, system-ui, sans-serif';
const DAY = 86_400;
// Half of the width of a tick's text, in pixels.
const EDGE = 20;

// All charts of a page show the same time below the pointer. A selection belongs
// to one chart.
const POINTER = {
  key: 'time',
  filters: { pub: (type) => type === 'mousemove' || type === 'mouseleave', sub: () => true },
};

// A canvas cannot read CSS variables, so their values are read from an element.
function colourOf(box, name) {
  const probe = box.ownerDocument.createElement('i');
  probe.hidden = true;
  probe.style.color = `var(--${name})`;
  box.append(probe);
  const value = getComputedStyle(probe).color;
  probe.remove();
  return value;
}

/**
 * options returns the options of uPlot. hooks are {point(index), select(from, to)}.
 * @returns {import('uplot').Options}
 */
export function options(Plot, box, look, hooks) {
  const colour = (name) => colourOf(box, name);
  const axis = { stroke: colour('soft'), font: FONT, ticks: { show: false }, size: 24, gap: 4 };
  return {
    width: look.width,
    height: look.height,
    padding: [look.slim ? 2 : 6, look.slim ? 2 : 12, 0, 0],
    legend: { show: false },
    tzDate: look.zone ? (seconds) => Plot.tzDate(new Date(seconds * 1000), look.zone) : undefined,
    cursor: {
      y: false,
      points: { show: false },
      sync: POINTER,
      drag: { x: Boolean(hooks.select), y: false, setScale: false },
    },
    scales: {
      x: { time: true, range: (plot, min, max) => [min, look.bars ? max + width(plot.data[0]) : max] },
      y: { range: (_, __, max) => [0, top(max)] },
    },
    axes: [
      {
        ...axis,
        grid: { show: false },
        space: 64,
        values: (plot, splits, _, __, step) => splits.map((s) => (fits(plot, s) ? tick(s, step, look) : '')),
      },
      {
        ...axis,
        show: !look.slim,
        size: room,
        space: 32,
        grid: { stroke: colour('line-soft'), width: 1 },
        values: (_, splits) => splits.map((s) => (s ? look.format(s) : '0')),
      },
    ],
    series: [{}, ...look.tones.map((tone) => (look.bars ? bar(Plot, colour, tone) : line(colour, tone)))],
    hooks: {
      setCursor: [(plot) => hooks.point(plot.cursor.idx)],
      setSelect: [(plot) => choose(plot, hooks.select)],
    },
  };
}

const bar = (Plot, colour, tone) => ({
  fill: colour(`${tone}-fill`),
  width: 0,
  paths: Plot.paths.bars({ size: [0.78, 24], radius: 0.15, align: 1 }),
  points: { show: false },
});

const line = (colour, tone) => ({
  stroke: colour(tone),
  width: 1.5,
  points: { show: true, filter: alone, size: 4, width: 0, fill: colour(tone) },
});

// A value without neighbours has no line, so it needs a point.
function alone(plot, series) {
  const values = plot.data[series];
  return values.flatMap((v, i) =>
    v !== null && (values[i - 1] ?? null) === null && (values[i + 1] ?? null) === null ? [i] : [],
  );
}

// A label that is cut would show another number.
const room = (_, labels) => Math.max(48, ...(labels ?? []).map((text) => 8 + 7 * text.length));

// The last bar needs room, too.
const width = (at) => (at.length > 1 ? at[1] - at[0] : 60);

// The text of a tick at the edge would be cut.
function fits(plot, seconds) {
  const x = plot.valToPos(seconds, 'x');
  return x > EDGE - plot.bbox.left / devicePixelRatio && x < plot.bbox.width / devicePixelRatio - EDGE + 12;
}

// An empty chart still has an axis.
const top = (max) => (max > 0 ? max * 1.08 : 1);

function tick(seconds, step, { clock, day }) {
  const time = clock(seconds * 1000);
  return step >= DAY || time === '00:00'
    ? day(seconds * 1000)
        .split(' ')
        .slice(1)
        .join(' ')
    : time;
}

function choose(plot, select) {
  const { left, width } = plot.select;
  if (width < 4 || !select) return;
  select(plot.posToVal(left, 'x') * 1000, plot.posToVal(left + width, 'x') * 1000);
  plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
}
