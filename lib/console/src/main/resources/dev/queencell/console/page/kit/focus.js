// Keeps the keyboard's place when the focused element is removed, such as the link that was followed.

/** Gives a lost focus to the open dialog, or else to the screen, instead of the top of the page. */
export function keepFocus() {
  /** @type {Element | null} */
  let focused = null;
  addEventListener("focusin", () => (focused = document.activeElement));
  function recover() {
    if (!focused || focused.isConnected || document.activeElement !== document.body) return;
    /** @type {HTMLElement | null} */
    const home = document.querySelector("dialog[open]") ?? document.querySelector("main");
    home?.focus({ preventScroll: true });
  }
  new MutationObserver(recover).observe(document.body, { childList: true, subtree: true });
}
