// Elements are made from text and nodes, never from HTML: whatever users and keys contain shows as typed.

/**
 * An element. Attributes whose value is a function are listeners, `undefined` and `false` leave one out.
 * Children are nodes or texts, `null` is none.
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

/** A control with its name in front, which stay together when a line is too short for both. */
export function field(name, control) {
  return h('span', { class: 'field' }, h('label', { for: control.id }, name), control);
}

/**
 * Makes the children of `parent` equal to `wanted`, and leaves those alone that are equal already: a link that has the
 * focus keeps it when the page is brought up to date.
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
