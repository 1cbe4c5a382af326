// Replaces the content in place, so that scroll position, focus and search text stay.
const interval = 1000 * Number(document.body.dataset.refresh);
const all = (selector) => [...document.querySelectorAll(selector)];

async function refresh() {
  const offline = document.getElementById("offline");
  try {
    const response = await fetch(location.href, { signal: AbortSignal.timeout(30000) });
    if (!response.ok) throw new Error(response.statusText);
    const next = new DOMParser().parseFromString(await response.text(), "text/html");
    offline.hidden = true;
    if (!getSelection().isCollapsed) return; // the reader is copying a command
    const focused = document.activeElement.closest("main a")?.href;
    const scrolled = all(".scroll").map((table) => [table.id, table.scrollLeft]);
    document.querySelector("main").replaceWith(next.querySelector("main"));
    document.title = next.title;
    scrolled.forEach(([id, left]) => document.getElementById(id)?.scrollTo(left, 0));
    all("main a").find((link) => link.href === focused)?.focus({ preventScroll: true });
  } catch {
    offline.hidden = false;
  } finally {
    setTimeout(refresh, interval);
  }
}
setTimeout(refresh, interval);
