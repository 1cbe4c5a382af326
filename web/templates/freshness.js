// Marks the page once its data is old, and refreshes it if the reader has asked for that.
const refreshMs = 1000 * Number(document.body.dataset.refresh ?? 0);
const checkMs = 1000;
const requestTimeoutMs = 30000;

/** @typedef {{wall: number, steady: number}} Moment */
/** @returns {Moment} both clocks, because one can be set back, and the other stops while a computer sleeps */
const now = () => ({ wall: Date.now(), steady: performance.now() });
const main = () => document.querySelector("main");

let title = document.title;
let loaded = { wall: Date.now() - performance.now(), steady: 0 }; // the request's start, as the download can be slow

/** @param {"current" | "expired" | "paused" | "failed"} state selects the notice in status.css */
function show(state) {
  document.body.dataset.state = state;
  document.title = state === "current" ? title : title.replace(/^(.*? – )?/, "OUT OF DATE – ");
}

function expire() {
  if (document.body.dataset.state === "current") show("expired");
}

function check() {
  const { wall, steady } = now();
  if (Math.max(wall - loaded.wall, steady - loaded.steady) >= Number(main().dataset.currentMs)) expire();
}

/**
 * Names the elements that have the reader's state, so that each is found again after rows have moved.
 * @param {Element} root
 * @returns {Map<string, HTMLElement>}
 */
function controls(root) {
  const named = new Map();
  for (const element of root.querySelectorAll("a, button, pre, details, summary, .scroll")) {
    let key = [element.closest(".scroll")?.id, element.closest("[data-key]")?.dataset.key, element.getAttribute("href") ?? element.tagName].join("\n");
    while (named.has(key)) key += "\n";
    named.set(key, element);
  }
  return named;
}

/** @param {Element} next replaces the content, and takes over its open details, scroll positions and focus */
function replace(next) {
  const states = [...controls(main())].map(([key, element]) => ({ key, open: element.open, left: element.scrollLeft, focused: element === document.activeElement }));
  const successors = controls(next);
  const kept = states.filter(({ key }) => successors.has(key));
  for (const { key, open } of kept) successors.get(key).toggleAttribute("open", Boolean(open));
  main().replaceWith(next);
  for (const { key, left, focused } of kept) {
    if (left) successors.get(key).scrollLeft = left;
    if (focused) successors.get(key).focus({ preventScroll: true });
  }
}

async function refresh() {
  try {
    const requested = now();
    const response = await fetch(location.href, { signal: AbortSignal.timeout(requestTimeoutMs) });
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    const next = page.querySelector("main[data-current-ms]"); // an error or a proxy's login page has none
    if (!next) return show("failed");
    if (!getSelection().isCollapsed) return show("paused"); // the reader is copying a command
    replace(next);
    title = page.title;
    loaded = requested;
    show("current");
    check();
  } catch {
    show("failed");
  } finally {
    setTimeout(refresh, refreshMs);
  }
}

show("current");
check();
setInterval(check, checkMs);
document.addEventListener("visibilitychange", check);
document.addEventListener("freeze", expire); // a frozen tab runs no timer, but still shows its title
document.addEventListener("resume", () => { // also after the Back button
  if (document.body.dataset.state === "expired") show("current");
  check();
});
if (refreshMs) setTimeout(refresh, refreshMs);
