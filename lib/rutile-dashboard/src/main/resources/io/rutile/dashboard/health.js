// The cluster's health findings, shown above every section: in full on the overview, one line each elsewhere.
import { h, update } from './dom.js';
import { count, plural, time } from './format.js';
import { keyText } from './keys.js';
import { getAtOnce, poll } from './server.js';
import { badge, STYLES } from './widgets.js';

const SECONDS = 0.5;
/** Longer than a member waits for a frozen leader, so that its finding arrives first. */
const TIMEOUT_MILLIS = 3_500;
const SHOWN = 8;
const STATUS = { ok: 'Healthy', warning: 'Degraded', critical: 'Critical', unknown: 'Unknown', unreachable: 'No connection' };
const LINKS = {
  'disk-slow': ['#/slow', 'Show slow requests'],
  'log-backup': ['#/backups', 'Show backups'],
  'gc-stalled': ['#/backups', 'Show safe points'],
};

/** The latest diagnosis. It sends a `change` event when the findings or the stores' conditions change. */
export const health = Object.assign(new EventTarget(), { status: 'unknown', findings: [], stores: {}, regions: 0, millis: 0 });

/** Whether the page's data is out of date, because PD is unreachable or has no leader. */
export function isStale() {
  return health.status === 'unreachable' || health.findings.some(({ kind }) => kind === 'pd-no-leader');
}

/** Whether a store cannot serve, whatever its last heartbeat said. */
export function isLost(storeId) {
  return ['down', 'starting', 'disk-stalled'].includes(health.stores[storeId]);
}

/** The server's clock, since the browser's may be wrong. */
export function serverMillis() {
  return health.millis || Date.now();
}

function unreachable(failure) {
  const since = health.status === 'unreachable' ? health.findings[0].since_millis : Date.now();
  const finding = {
    kind: 'pd-unreachable',
    severity: 'critical',
    summary: 'This page cannot reach PD',
    advice: 'The state of the cluster is unknown, and the figures below are out of date. Open the dashboard of another PD member, or check this member and your connection to it.',
    details: [failure.message],
    ranges: [],
    since_millis: since,
  };
  return { status: 'unreachable', findings: [finding], stores: {} };
}

/** Advice marks commands with backticks. It never contains text from users. */
function advice(text) {
  return h('p', { class: 'advice' }, text.split('`').map((piece, at) => (at % 2 ? h('code', {}, piece) : piece)));
}

function ranges(finding) {
  const rest = finding.regions - finding.ranges.reduce((sum, range) => sum + range.regions, 0);
  const lines = finding.ranges.map(({ start_key: start, end_key: end, regions }) => h('li', {},
    start || end ? [h('code', {}, keyText(start)), ' … ', h('code', {}, keyText(end, true))] : 'All keys', ` (${plural(regions, 'region')})`));
  return rest > 0 ? [...lines, h('li', {}, `and ${count(rest)} more`)] : lines;
}

function link(finding) {
  const target = finding.regions ? [`#/regions?show=${finding.kind}`, 'Show regions'] : LINKS[finding.kind];
  return target ? h('a', { href: target[0] }, target[1]) : null;
}

function card(finding) {
  const lines = [...finding.details.map((line) => h('li', {}, line)), ...ranges(finding)];
  return h('article', { class: `finding ${STYLES[finding.severity] || ''}`, 'data-kind': finding.kind },
    h('div', { class: 'headline' },
      h('span', { class: 'severity' }, finding.severity), h('strong', {}, finding.summary),
      h('span', { class: 'since' }, `since ${time(finding.since_millis)}`), link(finding)),
    finding.advice ? advice(finding.advice) : null,
    lines.length ? h('ul', {}, lines) : null);
}

function cards() {
  const { findings, status } = health;
  const rest = findings.slice(SHOWN);
  const healthy = h('article', { class: 'finding good', 'data-kind': 'none' }, h('div', { class: 'headline' },
    h('span', { class: 'severity' }, 'healthy'), h('strong', {}, 'Every store is up and every region is available')));
  return [
    ...(status === 'ok' ? [healthy] : []),
    ...findings.slice(0, SHOWN).map(card),
    ...(rest.length ? [h('article', { class: 'finding' }, h('div', { class: 'headline' }, h('strong', {}, plural(rest.length, 'more finding'))),
      h('ul', {}, rest.map(({ summary }) => h('li', {}, summary))))] : []),
  ];
}

/** Keeps the findings and the header's status up to date for as long as the page is open. */
export function watchHealth(container, indicator) {
  return poll(SECONDS, new AbortController().signal, async () => {
    const before = JSON.stringify([health.findings, health.stores, health.regions]);
    Object.assign(health, await getAtOnce('/dashboard/api/findings', TIMEOUT_MILLIS).catch(unreachable));
    document.body.classList.toggle('stale', isStale());
    update(container, cards());
    update(indicator, [badge(STATUS[health.status], isStale() ? 'bad' : STYLES[health.status])]);
    if (before !== JSON.stringify([health.findings, health.stores, health.regions])) health.dispatchEvent(new Event('change'));
  });
}
