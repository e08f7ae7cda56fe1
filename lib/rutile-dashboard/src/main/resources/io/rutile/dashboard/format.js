// Human-readable numbers and times.

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** 1536 is "1.5 KiB". */
export function bytes(count) {
  let unit = 0;
  let value = count;
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${digits(value)} ${UNITS[unit]}`;
}

/** Parses a size in PD's format, such as "1.5GiB". */
export function parseBytes(text) {
  const parts = /^([\d.]+)\s*([KMGTP]i?B|B)?$/.exec(String(text));
  return parts ? Number(parts[1]) * 1024 ** Math.max(0, 'BKMGTP'.indexOf((parts[2] || 'B')[0])) : 0;
}

/** Rounds to two significant digits below 10, three below 100, and to an integer above. */
export function digits(value) {
  if (value === 0 || !Number.isFinite(value)) {
    return '0';
  }
  return value >= 100 || Number.isInteger(value) ? count(Math.round(value)) : String(Number(value.toPrecision(value >= 10 ? 3 : 2)));
}

/** 1234567 is "1,234,567". */
export function count(value) {
  return Number(value).toLocaleString('en');
}

/** "1 region", "2 regions". */
export function plural(number, noun) {
  return `${count(number)} ${noun}${number === 1 ? '' : 's'}`;
}

/** 12300 is "12.3 k". */
export function short(value) {
  if (value >= 1e9) return `${digits(value / 1e9)} G`;
  if (value >= 1e6) return `${digits(value / 1e6)} M`;
  return value >= 1e4 ? `${digits(value / 1e3)} k` : digits(value);
}

/** 0.00123 is "1.2 ms". */
export function seconds(value) {
  if (value >= 86_400) return `${digits(Math.floor(value / 86_400))} d`;
  if (value >= 3_600) return `${digits(Math.floor(value / 3_600))} h`;
  if (value >= 120) return `${digits(Math.floor(value / 60))} min`;
  if (value >= 1) return `${digits(value)} s`;
  return value >= 0.001 ? `${digits(value * 1e3)} ms` : `${digits(value * 1e6)} µs`;
}

/** The time of day, with the date when it is not today's. */
export function time(millis) {
  const at = new Date(millis);
  const clock = at.toLocaleTimeString('en-GB');
  return at.toDateString() === new Date().toDateString() ? clock : `${at.toLocaleDateString('en-CA')} ${clock}`;
}
