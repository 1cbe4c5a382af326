// Usage: node draw.cjs EXPORTER_URL PROMETHEUS_URL, in the repository's root.
import { readFileSync } from "node:fs";
import { chromium, type Page } from "playwright-core";
import type { Panel } from "./panels";

const [exporter, prometheus] = process.argv.slice(2);

/** Draws one row of a dashboard. Variables without a value are set to All. */
async function drawRow(page: Page, dashboard: string, row: string, variables: Record<string, string>, picture: string): Promise<void> {
  const all: Panel[] = JSON.parse(readFileSync(`dashboards/${dashboard}.json`, "utf8")).panels;
  const rest = all.slice(all.findIndex((panel) => panel.title === row) + 1);
  await page.goto(`${prometheus}/-/ready`); // the origin of the queries
  await page.setContent(`<body style="margin: 0"><main></main></body>`);
  await page.addStyleTag({ path: require.resolve("uplot/dist/uPlot.min.css") });
  await page.addScriptTag({ path: `${__dirname}/panels.js` });
  await page.evaluate(([panels, variables]) => window.drawPanels(panels, variables), [rest.slice(0, rest.findIndex((panel) => panel.type === "row")), variables] as const);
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
  await drawRow(page, "lso-exporter", "What needs attention", {}, "dashboard-held");
  await drawRow(page, "lso-exporter-transactions", "Partition history", { topic: "shipments", partition: "0" }, "dashboard-partition");
  await browser.close();
}

main();
