// Draws the dashboard with the components of Grafana 10, the last version whose package has the line chart.
// run.py provides data.json: the dashboard, with the result of each query.
import {
  applyFieldOverrides,
  createTheme,
  dateTime,
  FieldType,
  getFieldDisplayValues,
  identityOverrideProcessor,
  Registry,
} from "@grafana/data";
import { BigValue, GlobalStyles, PanelChrome, ThemeContext, TimeSeries } from "@grafana/ui";
import React from "react";
import { createRoot } from "react-dom/client";
import saved from "./data.json";

const theme = createTheme({ colors: { mode: "dark" } });
const range = {
  from: dateTime(saved.from),
  to: dateTime(saved.to),
  raw: { from: dateTime(saved.from), to: dateTime(saved.to) },
};
const asWritten = (text) => text;

// Defaults that Grafana adds to each panel.
const thresholds = {
  mode: "absolute",
  steps: [
    { value: null, color: "green" },
    { value: 80, color: "red" },
  ],
};
const line = {
  drawStyle: "line",
  lineInterpolation: "linear",
  lineWidth: 1,
  lineStyle: undefined,
  fillOpacity: 0,
  gradientMode: "none",
  pointSize: 5,
  showPoints: "auto",
  spanNulls: false,
  insertNulls: false,
  axisPlacement: "auto",
  axisLabel: "",
  axisColorMode: "text",
  scaleDistribution: { type: "linear" },
  stacking: { mode: "none", group: "A" },
  hideFrom: { legend: false, tooltip: false, viz: false },
  thresholdsStyle: { mode: "off" },
  barAlignment: 0,
};

const property = (id, path, isCustom) => ({
  id,
  path,
  isCustom,
  name: id,
  process: identityOverrideProcessor,
  shouldApply: () => true,
  settings: {},
});
const properties = new Registry(() => [
  ...["unit", "min", "max", "decimals", "displayName", "noValue", "color", "thresholds", "mappings"].map((id) =>
    property(id, id, false),
  ),
  ...Object.keys(line).map((id) => property(`custom.${id}`, id, true)),
]);

// frames converts the results of Prometheus to Grafana's form, with the panel's units, colors and names.
function frames(panel) {
  const data = panel.targets.flatMap((target) =>
    target.result.map((series) => {
      const name = target.legendFormat.replace(/{{(\w+)}}/g, (_, label) => series.metric[label] ?? "");
      return {
        refId: target.refId,
        name,
        length: series.values.length,
        fields: [
          { name: "Time", type: FieldType.time, config: {}, values: series.values.map(([time]) => time * 1000) },
          {
            name: "Value",
            type: FieldType.number,
            labels: series.metric,
            config: { displayNameFromDS: name },
            values: series.values.map(([, value]) => Number(value)),
          },
        ],
      };
    }),
  );
  const { defaults, overrides } = panel.fieldConfig;
  const chart = panel.type === "timeseries";
  const fieldConfig = {
    overrides,
    defaults: {
      thresholds,
      mappings: [],
      color: { mode: chart ? "palette-classic" : "thresholds" },
      ...defaults,
      custom: chart ? { ...line, ...defaults.custom } : {},
    },
  };
  return applyFieldOverrides({
    data,
    fieldConfig,
    theme,
    timeZone: "browser",
    replaceVariables: asWritten,
    fieldConfigRegistry: properties,
  });
}

function Content({ panel, width, height }) {
  const data = frames(panel);
  if (data.length === 0) {
    return (
      <div style={{ textAlign: "center", lineHeight: `${height}px` }}>
        {panel.fieldConfig.defaults.noValue ?? "No data"}
      </div>
    );
  }
  if (panel.type === "stat") {
    const [value] = getFieldDisplayValues({
      fieldConfig: panel.fieldConfig,
      reduceOptions: panel.options.reduceOptions,
      replaceVariables: asWritten,
      theme,
      data,
    });
    return (
      <BigValue
        value={value.display}
        width={width}
        height={height}
        theme={theme}
        colorMode={panel.options.colorMode}
        graphMode="none"
        textMode="auto"
      />
    );
  }
  const legend = { showLegend: true, calcs: [], ...panel.options.legend };
  return (
    <TimeSeries
      frames={data}
      structureRev={1}
      width={width}
      height={height}
      timeRange={range}
      timeZone="browser"
      legend={legend}
    >
      {() => null}
    </TimeSeries>
  );
}

const column = 1904 / 24,
  row = 38;

function Panel({ panel }) {
  const { x, y, w, h } = panel.gridPos;
  const place = { position: "absolute", left: 8 + x * column, top: 8 + y * row };
  if (panel.type === "row") {
    return <h4 style={{ ...place, paddingTop: 8 }}>{panel.title}</h4>;
  }
  return (
    <div style={place}>
      <PanelChrome title={panel.title} description={panel.description} width={w * column - 8} height={h * row - 8}>
        {(width, height) => <Content panel={panel} width={width} height={height} />}
      </PanelChrome>
    </div>
  );
}

createRoot(document.getElementById("root")).render(
  <ThemeContext.Provider value={theme}>
    <GlobalStyles />
    {saved.panels.map((panel) => (
      <Panel key={panel.id} panel={panel} />
    ))}
  </ThemeContext.Provider>,
);
