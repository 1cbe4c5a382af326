// Copies a command with its button.
const copiedMs = 2000;

/** @param {Element} command */
async function copy(command) {
  if (navigator.clipboard) return navigator.clipboard.writeText(command.textContent);
  getSelection().selectAllChildren(command); // a page without TLS has no clipboard object
  if (!document.execCommand("copy")) throw new Error("the browser has refused to copy");
  getSelection().removeAllRanges(); // a selection pauses the refresh
}

document.addEventListener("click", async ({ target }) => {
  if (!target.matches(".command button")) return;
  const command = target.previousElementSibling;
  try {
    await copy(command);
    target.textContent = "Copied";
  } catch {
    getSelection().selectAllChildren(command);
    target.textContent = "Selected";
  }
  setTimeout(() => { target.textContent = "Copy"; }, copiedMs);
});
