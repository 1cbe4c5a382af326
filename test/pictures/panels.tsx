// Draws dashboard panels with Grafana's UI components, because no Grafana server is packaged.
// It supports only what the pictures need: stat, table and time series panels.
import {
  applyFieldOverrides, applyNullInsertThreshold, createDataFrame, createTheme, dateTime, fieldMatchers, FieldType, standardTransformers, standardTransformersRegistry, ThemeContext, transformDataFrame,
  type DataFrame, type DataTransformerConfig, type FieldConfig, type FieldConfigSource,
} from "@grafana/data";
import { BigValue, BigValueColorMode, BigValueGraphMode, GlobalStyles, PanelChrome, Table, TimeSeries, type TableSortByFieldState, type VizLegendOptions } from "@grafana/ui";
import type { ReactNode } from "react";
import { createRoot } from "react-dom/client";

export interface Panel {
  type: "row" | "stat" | "table" | "timeseries";
  title: string;
  gridPos: { x: number; y: number; w: number; h: number };
  targets: { expr: string; refId: string; instant: boolean; legendFormat?: string }[];
  transformations?: DataTransformerConfig[];
  fieldConfig: FieldConfigSource;
  options: { legend: VizLegendOptions; sortBy?: TableSortByFieldState[] };
}
type Variables = Record<string, string>;
type Sample = [number, string];
interface Series { metric: Record<string, string>; value: Sample; values?: Sample[] }

declare global {
  interface Window { drawPanels: typeof drawPanels }
}

const theme = createTheme({ colors: { mode: "dark" } });
const end = Math.floor(Date.now() / 1000), start = end - 300;
const range = { from: dateTime(start * 1000), to: dateTime(end * 1000) };
standardTransformersRegistry.setInit(() => [...new Set(Object.values(standardTransformers))].map((t) => ({ id: t.id, name: t.name, transformation: () => Promise.resolve(t) })));

/** Runs a panel's queries, and returns frames as Grafana's Prometheus data source does. */
async function query(panel: Panel, variables: Variables): Promise<DataFrame[]> {
  const values: Variables = { __range: "5m", __rate_interval: "8s", ...variables }; // four scrapes
  const frames: DataFrame[] = [];
  for (const { expr, refId, instant, legendFormat = "" } of panel.targets) {
    const query = encodeURIComponent(expr.replace(/\$([a-z_]+)/g, (_, name: string) => values[name] ?? ".*"));
    const response = await fetch(instant ? `/api/v1/query?time=${end}&query=${query}` : `/api/v1/query_range?start=${start}&end=${end}&step=2&query=${query}`);
    const result: Series[] = (await response.json()).data.result;
    if (panel.type !== "table") {
      frames.push(...result.map(({ metric, value, values = [value] }) => createDataFrame({ refId, fields: [
        { name: "Time", type: FieldType.time, values: values.map(([time]) => time * 1000), config: { interval: 2000 } },
        { name: legendFormat.replace(/{{(\w+)}}/g, (_, label: string) => metric[label] ?? ""), type: FieldType.number, values: values.map(([, v]) => Number(v)) },
      ] })));
    } else if (result.length > 0) {
      const labels = [...new Set(result.flatMap((s) => Object.keys(s.metric)))];
      frames.push(createDataFrame({ refId, fields: [
        ...labels.map((name) => ({ name, type: FieldType.string, values: result.map((s) => s.metric[name] ?? "") })),
        { name: `Value #${refId}`, type: FieldType.number, values: result.map((s) => Number(s.value[1])) },
      ] }));
    }
  }
  return new Promise((resolve) => transformDataFrame(panel.transformations ?? [], frames).subscribe(resolve));
}

/** Applies a panel's field options. Grafana's registry of them is not in its packages. */
function configure(frames: DataFrame[], { defaults, overrides }: FieldConfigSource): DataFrame[] {
  for (const frame of frames) {
    for (const field of frame.fields.filter((f) => f.type !== FieldType.time)) {
      const config: FieldConfig = { ...field.config, ...structuredClone(defaults) };
      for (const { matcher, properties } of overrides) {
        if (fieldMatchers.get(matcher.id).get(matcher.options)(field, frame, frames)) {
          for (const { id, value } of properties) {
            Object.assign(id.startsWith("custom.") ? config.custom : config, { [id.replace("custom.", "")]: value });
          }
        }
      }
      field.config = config;
    }
  }
  return applyFieldOverrides({ data: frames, fieldConfig: { defaults: {}, overrides: [] }, theme, replaceVariables: (text) => text, timeZone: "utc" });
}

function content(panel: Panel, frames: DataFrame[], width: number, height: number): ReactNode {
  if (panel.type === "stat") {
    const field = frames[0].fields[1];
    return <BigValue {...{ width, height, theme }} value={field.display!(field.values[0])} colorMode={BigValueColorMode.Background} graphMode={BigValueGraphMode.None} justifyMode="center" />;
  }
  if (frames.length === 0) {
    return <div style={{ height, display: "grid", placeItems: "center", color: theme.colors.text.secondary }}>{panel.fieldConfig.defaults.noValue || "No data"}</div>;
  }
  if (panel.type === "table") {
    return <Table {...{ width, height }} data={frames[0]} fieldConfig={panel.fieldConfig} initialSortBy={panel.options.sortBy} />;
  }
  const withGaps = frames.map((frame) => applyNullInsertThreshold({ frame }));
  return <TimeSeries {...{ width, height }} frames={withGaps} legend={panel.options.legend} timeRange={{ ...range, raw: range }} timeZone="utc" structureRev={1} />;
}

async function drawPanels(panels: Panel[], variables: Variables): Promise<void> {
  const column = window.innerWidth / 24, line = 38, gap = 8, top = panels[0].gridPos.y;
  const drawn = await Promise.all(panels.map(async (panel) => {
    const frames = configure(await query(panel, variables), panel.fieldConfig), { x, y, w, h } = panel.gridPos;
    return (
      <div key={panel.title} style={{ position: "absolute", left: x * column + gap / 2, top: (y - top) * line + gap / 2 }}>
        <PanelChrome title={panel.title} width={w * column - gap} height={h * line - gap}>{(width, height) => content(panel, frames, width, height)}</PanelChrome>
      </div>
    );
  }));
  const main = document.querySelector("main")!;
  main.style.height = `${Math.max(...panels.map(({ gridPos }) => gridPos.y + gridPos.h - top)) * line}px`;
  createRoot(main).render(<ThemeContext.Provider value={theme}><GlobalStyles />{drawn}</ThemeContext.Provider>);
}

window.drawPanels = drawPanels;
