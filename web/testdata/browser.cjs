// Usage: node browser.cjs URL SCREENSHOT_DIRECTORY
const assert = require("node:assert/strict");
const { chromium } = require("playwright-core");
const [url, directory] = process.argv.slice(2);

async function check(browser, width, height, colorScheme) {
  const page = await browser.newPage({ viewport: { width, height }, colorScheme });
  const errors = [];
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  page.on("pageerror", (error) => errors.push(error.message));
  page.on("dialog", (dialog) => { errors.push("a name ran as a script"); dialog.dismiss(); });
  const shot = async (name) => {
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, `${name} is too wide`);
    if (width < 960) assert.ok(await page.$$eval(".scroll", (all) => all.every((table) => table.scrollWidth <= table.clientWidth)), `a table of ${name} scrolls sideways`);
    if (width < 960) assert.deepEqual(await page.$$eval("td", (all) => all.filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => `cut: ${cell.textContent}`)), []);
    await page.screenshot({ path: `${directory}/${name}-${width}.png`, caret: "initial", fullPage: true });
  };
  const follow = (selector) => Promise.all([page.waitForEvent("load"), page.locator(selector).first().click()]);
  const search = async (text) => { await page.fill("[name=q]", text); await follow("button"); };

  await page.goto(url);
  const box = await page.locator("h2:text('Alerts') + *").first().boundingBox();
  assert.ok(box.y + box.height < height, "the most urgent alert is below the first screen");
  assert.equal(await page.textContent("#transactions td"), "checkout-sink-27");
  await shot("overview");
  await follow("#transactions td a");
  assert.equal(await page.locator("#partitions svg").count(), 6);
  await shot("transaction");

  await follow("article dd a");
  assert.equal(await page.locator("article a:text('Runbook')").count(), 2, "the alert and the finding each link a runbook");
  await shot("group");

  await search("billing-277");
  await follow("#groups td a");
  assert.equal(await page.textContent(".subject"), "group billing-277");
  await follow("#partitions td a");
  await shot("topic");

  for (const hostile of ["<script>alert(1)", "<img src=x", "x".repeat(300)]) {
    await search(hostile);
    await follow("#groups td a");
    assert.ok((await page.textContent(".subject")).includes(hostile));
    assert.equal(await page.locator("main script, main img").count(), 0);
    await shot("hostile");
  }

  await page.goto(`${url}/?view=groups`);
  await follow("th a:text('LSO lag')");
  await follow("[rel=next]");
  assert.equal(await page.textContent("#groups td"), "billing-339");

  await page.goto(`${page.url()}&refresh=1`);
  await page.fill("[name=q]", "half typed");
  await page.evaluate(() => { scrollTo(0, 500); document.querySelector("main").id = "old"; });
  await page.waitForSelector("#old", { state: "detached" });
  assert.equal(await page.evaluate(() => scrollY), 500);
  assert.equal(await page.inputValue("[name=q]"), "half typed");
  assert.equal(await page.textContent("#groups td"), "billing-339");

  assert.deepEqual(errors, []);
  await page.close();
}

(async () => {
  const browser = await chromium.launch({ executablePath: "/usr/bin/chromium", args: ["--disable-gpu", "--disable-background-networking"] });
  try {
    await check(browser, 1280, 720, "light");
    await check(browser, 390, 844, "dark");
  } finally {
    await browser.close();
  }
})();
