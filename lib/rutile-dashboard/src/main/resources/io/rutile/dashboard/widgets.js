// Small elements that several sections share.
import { h } from './dom.js';
import { time } from './format.js';

/** The badge style for a finding's severity, or for the cluster's status. */
export const STYLES = { critical: 'bad', warning: 'busy', ok: 'good' };

export function badge(text, style) {
  return h('span', { class: `badge ${style || 'quiet'}` }, text);
}

export function tile(title, value, note) {
  return h('div', { class: 'tile' }, h('dt', {}, title), h('dd', {}, h('strong', {}, value), note ? h('small', {}, note) : null));
}

/** A drop-down list of [value, text] pairs. */
export function select(label, options, chosen) {
  return h('select', { 'aria-label': label }, options.map(([value, text]) => h('option', { value, selected: String(value) === chosen }, text)));
}

export function timeOfDay(millis) {
  return h('span', { class: 'whole' }, time(millis));
}

/** A link to a region; only PD's dashboard has a page for it. */
export function regionLink(id, about) {
  if (!id) return '–';
  return about.kind === 'pd' ? h('a', { href: `#/regions?find=${id}` }, `${id}`) : `${id}`;
}

export function isDark() {
  const theme = document.documentElement.dataset.theme;
  return theme === 'dark' || (theme === 'auto' && matchMedia('(prefers-color-scheme: dark)').matches);
}
