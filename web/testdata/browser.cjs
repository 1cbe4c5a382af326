// Usage: node browser.cjs URL SCREENSHOT_DIRECTORY
const assert = require("node:assert/strict");
const { after, before, test } = require("node:test");
const { chromium } = require("playwright-core");
const [url, directory] = process.argv.slice(2);

/** @typedef {import("playwright-core").Page} Page */

const screens = [
  { viewport: { width: 1280, height: 720 }, colorScheme: "light" },
  { viewport: { width: 390, height: 844 }, colorScheme: "dark" },
];
const second = 1000;

let browser;
before(async () => {
  browser = await chromium.launch({ executablePath: "/usr/bin/chromium", args: ["--disable-gpu", "--disable-background-networking"] });
});
after(() => browser.close());

/**
 * Declares a test for each screen. The page's clock is paused, years away from the exporter's.
 * @param {string} name
 * @param {(page: Page) => Promise<void>} body
 * @param {import("playwright-core").BrowserContextOptions} options
 */
function onEachScreen(name, body, options = {}) {
  for (const screen of screens) {
    test(`${name}, at ${screen.viewport.width} px`, async (t) => {
      const page = await browser.newPage({ ...screen, ...options, baseURL: url });
      t.after(() => page.close());
      page.setDefaultTimeout(10 * second);
      const errors = [];
      page.on("console", (message) => message.type() === "error" && !message.text().startsWith("Failed to load") && errors.push(message.text()));
      page.on("pageerror", (error) => errors.push(error.message));
      page.on("dialog", (dialog) => { errors.push("a name ran as a script"); dialog.dismiss(); });
      await page.clock.install({ time: "2020-01-01" });
      await page.clock.pauseAt("2020-01-02");
      await body(page);
      assert.deepEqual(errors, []);
    });
  }
}

/** Checks that the page fits the screen and cuts no text, and takes a screenshot. */
async function shot(page, name, fullPage = true) {
  const { width } = page.viewportSize();
  await page.screenshot({ path: `${directory}/${name}-${width}.png`, caret: "initial", fullPage });
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, `${name} is too wide`);
  const overflowing = await page.$$eval(".scroll, td", (all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.id || e.textContent));
  assert.deepEqual(overflowing, [], `${name} cuts text`);
}

const follow = (page, selector) => Promise.all([page.waitForEvent("load"), page.locator(selector).first().click()]);
const texts = (page, selector) => page.locator(selector).allInnerTexts();

async function search(page, text) {
  await page.fill("[name=q]", text);
  await follow(page, "button");
}

/** Answers the page's refreshes with another exporter's page. */
const switchTo = (page, exporter) => page.route("**/*", async (route) => route.fulfill({ response: await route.fetch({ url: `${url}/${exporter}/?refresh=10` }) }));

/** Runs the clock to the next refresh, and waits until the page has scheduled the one after it. */
async function refresh(page) {
  await page.evaluate(() => {
    const schedule = setTimeout;
    window.refreshed = new Promise((resolve) => {
      window.setTimeout = (...call) => { window.setTimeout = schedule; resolve(); return schedule(...call); };
    });
  });
  await page.clock.runFor(10 * second);
  await page.evaluate(() => window.refreshed);
}

/** Checks that a notice is on the screen, and on top, wherever the reader has scrolled. */
async function mustNotify(page, notice) {
  const element = page.locator("p", { hasText: notice }).filter({ visible: true });
  assert.equal(await element.count(), 1, `no notice says ${notice}`);
  assert.match(await element.innerText(), notice);
  for (const top of [0, 400, 1e6]) {
    const seen = await element.evaluate((p, top) => {
      scrollTo(0, top);
      const { x, y, width, height } = p.getBoundingClientRect();
      return p.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    }, top);
    assert.ok(seen, `the notice is off the screen at ${top} px`);
  }
}

async function mustBeOld(page, notice = /Out of date.*2026-11-30 11:59:57 UTC/) {
  await mustNotify(page, notice);
  assert.match(await page.title(), /^OUT OF DATE – .*lso-exporter/);
}

async function mustBeCurrent(page) {
  assert.doesNotMatch((await page.innerText("body")) + (await page.title()), /out of date/i);
}

onEachScreen("a large cluster can be explored", async (page) => {
  await page.goto("/large/");
  const box = await page.locator("h2:text('Alerts') + *").first().boundingBox();
  assert.ok(box.y + box.height < page.viewportSize().height, "the most urgent alert is below the first screen");
  assert.equal(await page.textContent("#transactions td"), "checkout-sink-27");
  await shot(page, "overview");
  await follow(page, "#transactions td a");
  assert.equal(await page.locator("#partitions svg").count(), 6);
  await shot(page, "transaction");

  await follow(page, "article dd a");
  await shot(page, "group");

  await search(page, "billing-277");
  await follow(page, "#groups td a");
  assert.equal(await page.textContent(".subject"), "group billing-277");
  await follow(page, "#partitions td a");
  await shot(page, "topic");

  for (const hostile of ["<script>alert(1)", "<img src=x", "x".repeat(300)]) {
    await search(page, hostile);
    await follow(page, "#groups td a");
    assert.ok((await page.textContent(".subject")).includes(hostile));
    assert.equal(await page.locator("main script, main img").count(), 0);
    await shot(page, "hostile");
  }
});

onEachScreen("a refresh keeps the table's page, the scroll position and the search text", async (page) => {
  await page.goto("/large/?view=groups&refresh=10");
  await follow(page, "th a:text('LSO lag')");
  await follow(page, "[rel=next]");
  await page.fill("[name=q]", "half typed");
  await page.evaluate(() => { scrollTo(0, 500); document.querySelector("main").id = "before"; });
  await refresh(page);
  assert.equal(await page.locator("#before").count(), 0);
  assert.equal(await page.evaluate(() => scrollY), 500);
  assert.equal(await page.inputValue("[name=q]"), "half typed");
  assert.equal(await page.textContent("#groups td"), "billing-339");
});

onEachScreen("a refresh keeps open details and the focus", async (page) => {
  await page.goto("/services/?refresh=10");
  const details = page.locator("details", { hasText: 'Also firing: Group "audit"' });
  await details.locator("summary").click();
  const link = page.locator("#groups tr", { hasText: "-green" }).locator("[data-label=Topic] a"); // others have its address
  for (const control of [link, details.locator("summary")]) {
    await control.focus();
    await refresh(page);
    assert.deepEqual(await texts(page, "details[open] summary"), [await details.locator("summary").innerText()]);
    assert.ok(await control.evaluate((element) => element === document.activeElement), "the focus has moved");
  }
  await refresh(page);
  await mustBeCurrent(page);
});

onEachScreen("a selected command stays, with a notice, until it is deselected", async (page) => {
  await page.goto("/services/?refresh=10");
  await page.locator("pre", { hasText: "lso-exporter repair" }).first().selectText();
  await switchTo(page, "repaired");
  await refresh(page);
  assert.match(await page.evaluate(() => getSelection().toString()), /lso-exporter repair/);
  await shot(page, "paused", false);
  await mustBeOld(page, /does not refresh while text is selected/);
  await page.evaluate(() => getSelection().removeAllRanges());
  await refresh(page);
  assert.doesNotMatch(await page.innerText("main"), /hanging/);
  await mustBeCurrent(page);
});

for (const exporter of ["services", "several"]) {
  onEachScreen(`the page of ${exporter} is old once its view has expired`, async (page) => {
    await page.goto(`/${exporter}/`);
    assert.match(await page.innerText("main"), /at 2026-11-30 11:59:57 UTC/);
    await page.clock.runFor(26 * second);
    await mustBeCurrent(page);
    await page.clock.runFor(2 * second);
    await shot(page, `old-${exporter}`, false);
    await mustBeOld(page);
  });
}

for (const [failure, respond] of Object.entries({
  "has stopped": (route) => route.abort(),
  "is behind a failing proxy": (route) => route.fulfill({ status: 502, body: "Bad Gateway" }),
  "is behind a login page": (route) => route.fulfill({ contentType: "text/html", body: "<main>Log in</main>" }),
})) {
  onEachScreen(`the page is old while its exporter ${failure}`, async (page) => {
    await page.goto("/services/?refresh=10");
    await page.route("**/*", respond);
    await refresh(page);
    await mustBeOld(page, /The refresh has failed/);
    await page.unrouteAll();
    await refresh(page);
    await mustBeCurrent(page);
  });
}

for (const [event, happen] of Object.entries({
  "a request hangs": (page) => page.clock.runFor(28 * second),
  "the computer has slept": async (page) => { await page.clock.setSystemTime("2020-01-03"); await page.clock.runFor(second); },
  "the clock is set back": async (page) => { await page.clock.setSystemTime("2019-01-01"); await page.clock.runFor(28 * second); },
  "the browser freezes the tab": (page) => page.evaluate(() => document.dispatchEvent(new Event("freeze"))),
})) {
  onEachScreen(`the page is old after ${event}`, async (page) => {
    await page.goto("/services/?refresh=10");
    await page.route("**/*", () => {});
    await happen(page);
    await mustBeOld(page);
  });
}

onEachScreen("a tab that resumes is old only if its data is", async (page) => {
  const dispatch = (event) => page.evaluate((name) => document.dispatchEvent(new Event(name)), event);
  await page.goto("/services/");
  await dispatch("freeze");
  await dispatch("resume");
  assert.match(await page.title(), /^HELD BACK/);
  await dispatch("freeze");
  await page.clock.setSystemTime("2020-01-03");
  await dispatch("resume");
  await mustBeOld(page);
});

onEachScreen("the time of a slow download counts", async (page) => {
  await page.addInitScript(() => {
    const steady = performance.now.bind(performance);
    performance.now = () => steady() + 60000; // the request began a minute before the script runs
  });
  await page.goto("/services/");
  await mustBeOld(page);
});

onEachScreen("a notice says that Kafka is down", async (page) => {
  await page.goto("/services/?refresh=10");
  await switchTo(page, "down");
  await refresh(page);
  await mustNotify(page, /No current data from Kafka/);
  assert.match(await page.title(), /^UNKNOWN/);
});

onEachScreen("the page works and gets old without JavaScript", async (page) => {
  await page.goto("/services/");
  await search(page, "mailer");
  assert.deepEqual(await texts(page, "#groups td:first-child"), ["mailer", "mailer"]);
  await mustBeCurrent(page);
  await page.evaluate((ms) => document.getAnimations().forEach((animation) => { animation.currentTime = ms; }), 27 * second);
  await mustNotify(page, /Out of date/);
}, { javaScriptEnabled: false });

onEachScreen("search finds a partition and a state as they are printed", async (page) => {
  await page.goto("/services/");
  await search(page, "ledger-0");
  assert.deepEqual(await texts(page, "#partitions td:first-child"), ["ledger-0"]);
  await shot(page, "search");
  await search(page, "caught up");
  assert.deepEqual(await texts(page, "#groups td:first-child"), ["archive", "archive", "invoicing", "invoicing"]);
});

onEachScreen("a producer's alert is on its page and on its topic's", async (page) => {
  for (const query of ["application=carrier-sync", "transaction=carrier-sync-0", "topic=shipments"]) {
    await page.goto(`/services/?${query}`);
    assert.match((await texts(page, "article.critical")).join(), /KafkaProducersNotCommitting/, query);
    assert.equal(await page.locator("article.critical").count(), 1, query);
  }
  await follow(page, "article b a");
  assert.equal(await page.textContent(".subject"), "application carrier-sync");
  await shot(page, "application");
});

onEachScreen("a service has its own headline, and one line on the rest", async (page) => {
  await page.goto("/services/?group=invoicing");
  assert.match(await page.innerText(".answer"), /^HEALTHY/);
  assert.match(await page.title(), /^HEALTHY – group invoicing/);
  assert.equal(await page.innerText("#rest"), "Rest of the cluster: 3 alerts firing.");
  assert.equal(await page.locator("article.critical").count(), 0);
  await shot(page, "service");
  await page.goto("/services/?application=ledger-writer");
  assert.match(await page.innerText(".answer"), /^HELD BACK: 1 hanging transaction blocks 1 partition/);
  await page.goto("/services/?group=invoicng");
  assert.match(await page.innerText(".answer"), /^UNKNOWN: group invoicng is not listed/);
  await shot(page, "misspelled");
});

onEachScreen("long names keep their ends", async (page) => {
  await page.goto("/services/?transaction=settlement-1");
  assert.deepEqual((await texts(page, "#partitions td:first-child")).map((name) => name.split("v002")[1]), ["-3", "-7", "-11"]);
  await shot(page, "long-partitions");
  await page.goto("/services/");
  await shot(page, "long-names");
  await page.goto("/repaired/?view=exporter");
  await shot(page, "long-cluster");
});

onEachScreen("the manual has whole tables, and fits the screen", async (page) => {
  const { width } = page.viewportSize();
  await page.goto("/services/README.md");
  const pages = await page.$$eval("main a", (links) => links.filter((a) => a.origin === location.origin).map((a) => a.pathname));
  for (const path of new Set(["/services/runbooks/", "/services/runbooks/hanging-transaction.md", ...pages.filter((path) => path.endsWith(".md"))])) {
    await page.goto(path);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, `${path} is too wide`);
    const misplaced = await page.$$eval("td", (cells) => cells.filter((cell) => {
      const heading = cell.closest("table").rows[0].cells[cell.cellIndex];
      return !heading.offsetWidth || heading.offsetLeft !== cell.offsetLeft || cell.scrollWidth > cell.clientWidth;
    }).length);
    assert.equal(misplaced, 0, `${path} has cells that are cut, or not below their heading`);
    if (width >= 1280) assert.ok(await page.$$eval("table", (all) => all.every((table) => table.scrollWidth <= table.clientWidth)), `a table of ${path} scrolls sideways`);
  }
  await page.goto("/services/reference/performance.md");
  await shot(page, "manual");
});

onEachScreen("the setup is unknown while Kafka is down", async (page) => {
  await page.goto("/down/?view=setup");
  assert.match(await page.innerText("h2 + p b"), /^It is unknown which incidents page/);
  await shot(page, "setup");
});

onEachScreen("the navigation links the manual, and a pending alert its runbook", async (page) => {
  await page.goto("/services/");
  await follow(page, "article:has-text('KafkaGroupStopped, due in') a:text('Runbook')");
  assert.match(page.url(), /runbooks\/group-stopped/);
  await page.goBack();
  await follow(page, "header nav a:text('Manual')");
  assert.match(page.url(), /README\.md$/);
});

onEachScreen("a healthy application shows its producer, beside another team's hang", async (page) => {
  await page.goto("/services/?transaction=invoicing-0");
  assert.doesNotMatch(await page.innerText("main"), /lost transaction markers/);
  await page.goto("/services/?application=invoicing");
  assert.match(await page.innerText(".answer"), /^HEALTHY/);
  assert.deepEqual(await texts(page, "main dd"), ["sent", "2 CompleteCommit", "invoicing (not part of this result)"]);
  await shot(page, "healthy-application");
});

onEachScreen("what has ended says so, and when", async (page) => {
  await page.goto("/recovered/");
  await shot(page, "recovered");
  assert.deepEqual(await texts(page, "article b"), ["Ended: KafkaTransactionHanging on orders-0"]);
  const [hang, stop] = await texts(page, "#incidents [data-label=End]");
  assert.match(hang, /^2026-11-30 11:59:57 UTC/);
  assert.match(stop, /^2026-11-30 11:47:57 UTC\s*after 3 m: group recovered/);
});

onEachScreen("the notice never hides the focus", async (page) => {
  await page.goto("/services/");
  await page.clock.runFor(28 * second);
  for (let left = await page.locator("a:visible, button:visible, pre:visible, summary").count(); left > 0; left--) {
    await page.keyboard.press("Tab");
    const hidden = await page.evaluate(() => {
      const { top, bottom, height } = document.activeElement.getClientRects()[0];
      return Math.min(bottom, top + Math.min(height, 20)) > document.querySelector("#old").getBoundingClientRect().top && document.activeElement.textContent;
    });
    assert.equal(hidden, false);
  }
  await shot(page, "focus", false);
});

for (const clipboard of ["with", "without"]) {
  onEachScreen(`a command takes the focus, and is copied ${clipboard} the clipboard object`, async (page) => {
    await page.goto("/services/?transaction=ledger-writer-1&refresh=10");
    await page.evaluate((hide) => {
      window.board = navigator.clipboard;
      if (hide) Object.defineProperty(navigator, "clipboard", { value: undefined });
      return board.writeText("");
    }, clipboard === "without");
    const command = page.locator("pre").first();
    await command.focus();
    await refresh(page);
    assert.ok(await command.evaluate((element) => element === document.activeElement), "the command has no focus");
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.getByRole("button", { name: "Copied" }).waitFor();
    assert.equal(await page.evaluate(() => board.readText()), await command.textContent());
    await shot(page, "copied");
    await refresh(page);
    await mustBeCurrent(page);
  }, { permissions: ["clipboard-read", "clipboard-write"] });
}

onEachScreen("the meaning of a metric or an alert is on the screen", async (page) => {
  for (const name of ["metrics", "alerts"]) {
    await page.goto(`/services/reference/${name}.md`);
    assert.equal(await page.$$eval("td", (cells) => cells.filter((cell) => cell.getBoundingClientRect().right > innerWidth).length), 0, name);
    await page.locator("table:has(th:nth-child(4))").first().evaluate((table) => table.scrollIntoView());
    await shot(page, `manual-${name}`, false);
  }
});

onEachScreen("every link to a status page keeps the refresh", async (page) => {
  for (const query of ["", "&transaction=ledger-writer-1", "&group=audit", "&application=invoicing"]) {
    await page.goto(`/services/?refresh=10${query}`);
    const dropping = await page.$$eval("a[href^='?']", (links) => links.filter((a) => !a.search.includes("refresh=10")).map((a) => a.textContent));
    assert.deepEqual(dropping, ["Stop refreshing"], query);
  }
});

onEachScreen("search finds alerts by their severity", async (page) => {
  await page.goto("/services/");
  const critical = await page.locator("article.critical").count();
  await search(page, "critical");
  assert.equal(await page.locator("article.critical").count(), critical);
  assert.equal(await page.locator("article.warning").count(), 0);
});

onEachScreen("a mistyped parameter gives a page with a way back", async (page) => {
  for (const [query, reason] of [["view=grups", /invalid view.*groups/], ["view=groups&sort=lag", /invalid sort.*hwm_lag/]]) {
    assert.equal((await page.goto(`/services/?group=audit&${query}`)).status(), 400);
    assert.match(await page.innerText(".answer"), reason);
    await shot(page, "mistyped");
    await follow(page, "main a");
    assert.equal(await page.textContent(".subject"), "group audit");
  }
});

onEachScreen("each broker's error has its own line", async (page) => {
  await page.goto("/down/");
  assert.deepEqual(await texts(page, "main li"), ["kafka-1:9092: connection refused", "kafka-2:9092: i/o timeout"]);
  await shot(page, "down");
});

onEachScreen("a page is UTF-8 even if a name is not", async (page) => {
  for (const query of ["", "?group=caf%E9", "?view=partitions", "?q=%FF"]) {
    const body = await (await page.request.get(`/odd/${query}`)).body();
    assert.match(new TextDecoder("utf-8", { fatal: true }).decode(body), /<main/);
  }
});
