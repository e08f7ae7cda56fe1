// DOM helpers. Elements are built from text and nodes, never from HTML, so user data cannot inject markup.

/**
 * Creates an element. A function-valued attribute is an event listener; `undefined` and `false` omit the attribute.
 * Children are nodes or strings; `null` is skipped.
 */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') {
      element.addEventListener(name, value);
    } else if (value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...children.flat().filter((child) => child !== null && child !== undefined));
  return element;
}

/** A labeled control. The two wrap to a new line together. */
export function field(name, control) {
  return h('span', { class: 'field' }, h('label', { for: control.id }, name), control);
}

/**
 * Makes the children of `parent` equal to `wanted`. Unchanged children are left in place, so a focused link keeps its
 * focus across a refresh.
 */
export function update(parent, wanted) {
  wanted.forEach((next, at) => {
    const present = parent.childNodes[at];
    if (!present) {
      parent.append(next);
    } else if (!present.isEqualNode(next)) {
      present.replaceWith(next);
    }
  });
  while (parent.childNodes.length > wanted.length) {
    parent.lastChild.remove();
  }
}
