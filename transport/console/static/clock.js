// The master's time. The clock of the browser may be wrong.
import { h } from "./dom.js";
import { age, withoutOffer } from "./format.js";

let lead = 0; // of the master's clock, in milliseconds

export const now = () => Date.now() + lead;

export function setClock(masterTime) {
  if (masterTime > 0) lead = masterTime - Date.now();
}

const formats = { age, withoutOffer };

/** since writes how long ago a time was. tick keeps the text current, so that no view is drawn again for it. */
export const since = (time, format = "age") => h("span", { "data-since": time, "data-format": format }, formats[format](time, now()));

/** tick updates the ages on the screen. It leaves the others, because each change makes the browser lay out their table again. */
export function tick() {
  const isOnScreen = (element) => {
    const { top, bottom } = element.getBoundingClientRect();
    return bottom >= 0 && top <= innerHeight;
  };

  for (const element of [...document.querySelectorAll("[data-since]")].filter(isOnScreen)) {
    const text = formats[element.dataset.format](Number(element.dataset.since), now());
    if (element.textContent !== text) element.textContent = text;
  }
}
