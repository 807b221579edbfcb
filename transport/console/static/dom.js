// Views build the page from scratch. morph then applies only the differences, which preserves focus, selection and scrolling.
// Text becomes text nodes and attributes; nothing here reads HTML.

/** h makes an element. Attributes that are null or false are left out; children that are null or false, too. */
export const h = (tag, attributes, ...children) => build(document.createElement(tag), attributes, children);

/** svg makes an SVG element. */
export const svg = (tag, attributes, ...children) => build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value !== null && value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.flat(Infinity).filter((c) => c !== null && c !== undefined && c !== false));
  return element;
}

/** lazy gives a table's row its children only if they are needed: morph keeps a row whose data is the same as before. */
export const lazy = (row, data, children) => Object.assign(row, { stamp: JSON.stringify(data), lazyChildren: children });

function complete(element) {
  if (element.lazyChildren) element.append(...element.lazyChildren());
  element.lazyChildren = null;
}

const isElement = (node) => node.nodeType === Node.ELEMENT_NODE;
const keyOf = (node) => (isElement(node) ? node.getAttribute("data-key") : null);
const alike = (a, b) => a.nodeName === b.nodeName && keyOf(a) === keyOf(b);

/** morph makes the children of an element like the given nodes. Elements with the same data-key are kept, wherever they move to. */
export function morph(parent, wanted) {
  const keys = new Set(wanted.map(keyOf));
  const keyed = new Map();
  for (const node of [...parent.childNodes]) {
    if (!keys.has(keyOf(node))) node.remove(); // first, or all later ones would have to move
    else if (keyOf(node) !== null) keyed.set(keyOf(node), node);
  }

  let next = parent.firstChild;
  for (const want of wanted) {
    const known = keyed.get(keyOf(want));
    keyed.delete(keyOf(want));

    // The nodes before it are dropped rather than passed: an element that moves loses the focus.
    while (known && next && next !== known && keyOf(next) === null) next = removeAndStep(next);
    if (known && known !== next) next = parent.insertBefore(known, next);

    if (next && alike(next, want)) {
      morphNode(next, want);
      next = next.nextSibling;
    } else {
      if (isElement(want)) [want, ...want.querySelectorAll("tr")].forEach(complete);
      parent.insertBefore(want, next);
    }
  }

  while (next) next = removeAndStep(next);
}

function removeAndStep(node) {
  const next = node.nextSibling;
  node.remove();
  return next;
}

function morphNode(node, want) {
  if (!isElement(node)) {
    if (node.data !== want.data) node.data = want.data;
    return;
  }

  if (want.stamp !== undefined && want.stamp === node.stamp) return;
  node.stamp = want.stamp;
  complete(want);

  const isUsers = (name) => name === "open"; // of a <details>
  for (const { name } of [...node.attributes]) if (!want.hasAttribute(name) && !isUsers(name)) node.removeAttribute(name);
  for (const { name, value } of want.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);

  const value = want.value; // a <select> loses it with its options
  morph(node, [...want.childNodes]);

  if (node.matches("input, select") && node.value !== value) { // browsers ignore the attribute once the user has typed
    node.value = value;
    if (node === document.activeElement) node.select?.();
  }
}
