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

const keyOf = (node) => (node.nodeType === Node.ELEMENT_NODE ? node.getAttribute("data-key") : null);
const alike = (a, b) => a.nodeName === b.nodeName && keyOf(a) === keyOf(b);

/** morph makes the children of an element like the given nodes. Elements with the same data-key are kept, wherever they move to. */
export function morph(parent, wanted) {
  const keyed = new Map();
  for (const node of parent.childNodes) if (keyOf(node) !== null) keyed.set(keyOf(node), node);
  let next = parent.firstChild;
  for (const want of wanted) {
    const known = keyed.get(keyOf(want));
    if (known && known !== next && alike(known, want)) {
      parent.insertBefore(known, next);
      next = known;
    }
    if (!next || !alike(next, want)) {
      parent.insertBefore(want, next);
      continue;
    }
    const node = next;
    next = node.nextSibling;
    if (node.nodeType !== Node.ELEMENT_NODE) {
      if (node.data !== want.data) node.data = want.data;
      continue;
    }
    const chosen = want.hasAttribute("selected") !== node.hasAttribute("selected");
    for (const { name } of [...node.attributes]) if (!want.hasAttribute(name)) node.removeAttribute(name);
    for (const { name, value } of want.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
    if (chosen) node.selected = want.hasAttribute("selected"); // browsers ignore the attribute after the user has chosen
    morph(node, [...want.childNodes]);
  }
  while (next) {
    const gone = next;
    next = gone.nextSibling;
    gone.remove();
  }
}
