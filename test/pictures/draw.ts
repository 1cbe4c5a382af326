// Usage: node draw.cjs EXPORTER_URL PROMETHEUS_URL, in the repository's root.
import { readFileSync } from "node:fs";
import { chromium, type Page } from "playwright-core";
import type { Panel } from "./panels";

const [exporter, prometheus] = process.argv.slice(2);

function panelsOf(dashboard: string): Panel[] {
  const all: Panel[] = JSON.parse(readFileSync(`dashboards/${dashboard}.json`, "utf8")).panels;
  return all.filter((panel) => panel.type !== "row");
}

/** The tiles and graphs above the first table. With the demo's data, the tables scroll or are mostly empty. */
function topOfOverview(): Panel[] {
  const panels = panelsOf("lso-exporter");
  return panels.slice(0, panels.findIndex((panel) => panel.type === "table"));
}

/** One graph at full width, with its legend in a line below it, so that it is clear at the README's size. */
function partitionOffsets(): Panel {
  const panel = panelsOf("lso-exporter-transactions").find(({ title }) => title === "Partition offsets")!;
  panel.gridPos = { x: 0, y: 0, w: 24, h: 9 };
  panel.options.legend = { showLegend: true, displayMode: "list", placement: "bottom", calcs: [] };
  panel.targets = panel.targets.filter(({ legendFormat }) => !legendFormat?.startsWith("log ")); // log start and log end are not visible
  return panel;
}

/** Draws panels into one picture. Variables without a value are set to All. */
async function draw(page: Page, panels: Panel[], variables: Record<string, string>, picture: string): Promise<void> {
  await page.goto(`${prometheus}/-/ready`); // the origin of the queries
  await page.setContent(`<body style="margin: 0"><main></main></body>`);
  await page.addStyleTag({ path: require.resolve("uplot/dist/uPlot.min.css") });
  await page.addScriptTag({ path: `${__dirname}/panels.js` });
  await page.evaluate(([panels, variables]) => window.drawPanels(panels, variables), [panels, variables] as const);
  await page.waitForSelector("canvas");
  await page.waitForTimeout(2000); // charts are laid out after their legends
  await page.locator("main").screenshot({ path: `docs/images/${picture}.png` });
}

async function main(): Promise<void> {
  const browser = await chromium.launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox", "--disable-gpu", "--disable-background-networking"] });
  const page = await browser.newPage({ viewport: { width: 1320, height: 545 }, timezoneId: "UTC", bypassCSP: true });
  page.on("pageerror", (error) => { console.error(error); process.exitCode = 1; });
  await page.route((url) => url.hostname !== "127.0.0.1", (route) => route.abort());
  await page.goto(exporter);
  await page.screenshot({ path: "docs/images/status.png" });
  await page.setViewportSize({ width: 1480, height: 900 });
  await draw(page, topOfOverview(), {}, "dashboard-held");
  await page.setViewportSize({ width: 980, height: 900 });
  await draw(page, [partitionOffsets()], { topic: "shipments", partition: "0" }, "dashboard-partition");
  await browser.close();
}

main();
