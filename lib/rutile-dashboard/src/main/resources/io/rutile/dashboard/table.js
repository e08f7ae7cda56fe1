// Sortable tables that update in place, and turn into cards on a phone.
import { h, update } from './dom.js';

/**
 * A table.
 *
 * @param caption the label for screen readers
 * @param columns each has a `title`, a `cell(row)` that returns text or a node, and optionally `sort(row)` and `number`
 */
export class Table {
  constructor(caption, columns, empty = 'No data.') {
    this.columns = columns;
    this.empty = empty;
    this.rows = [];
    this.order = null;
    this.descending = false;
    this.head = h('tr', { role: 'row' });
    this.body = h('tbody', { role: 'rowgroup' });
    this.element = h('div', { class: 'scroll' },
      h('table', { role: 'table', 'aria-label': caption }, h('thead', { role: 'rowgroup' }, this.head), this.body));
    this.drawHead();
    this.body.append(this.messageRow('Loading …'));
  }

  /** A row that spans all columns, for a status message. */
  messageRow(text) {
    return h('tr', { role: 'row' }, h('td', { role: 'cell', class: 'empty', colspan: this.columns.length }, text));
  }

  show(rows) {
    this.rows = rows;
    this.draw();
  }

  drawHead() {
    update(this.head, this.columns.map((column) => {
      const sorted = column === this.order;
      const title = column.sort
        ? h('button', { type: 'button', class: 'plain' }, column.title, h('span', { 'aria-hidden': 'true' }, sorted ? (this.descending ? ' ↓' : ' ↑') : ''))
        : column.title;
      return h('th', {
        role: 'columnheader',
        scope: 'col',
        class: column.number && 'number',
        'aria-sort': sorted && (this.descending ? 'descending' : 'ascending'),
      }, title);
    }));
    this.head.querySelectorAll('button').forEach((button) => {
      const column = this.columns[[...this.head.children].indexOf(button.parentElement)];
      button.onclick = () => this.sortBy(column);
    });
  }

  sortBy(column) {
    this.descending = this.order === column ? !this.descending : Boolean(column.number);
    this.order = column;
    this.drawHead();
    this.draw();
  }

  draw() {
    const { order, descending } = this;
    const rows = order
      ? [...this.rows].sort((a, b) => compare(order.sort(a), order.sort(b)) * (descending ? -1 : 1))
      : this.rows;
    const lines = rows.map((row) =>
      h('tr', { role: 'row' }, this.columns.map((column) =>
        h('td', { role: 'cell', class: column.number && 'number', 'data-title': column.title }, column.cell(row)))));
    update(this.body, lines.length ? lines : [this.messageRow(this.empty)]);
  }
}

function compare(a, b) {
  return typeof a === 'string' ? a.localeCompare(b, 'en', { numeric: true }) : a - b;
}
