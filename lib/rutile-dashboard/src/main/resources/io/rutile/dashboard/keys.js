// Human-readable keys. Region boundaries arrive in hexadecimal. For transactional data they are also in memory-comparable
// encoding: groups of eight bytes, each followed by 255 minus its number of padding zeros.

const GROUP = 8;
const KEYSPACE_PREFIX = 4;
const SIGN = 0x80;

function fromHex(hex) {
  return Uint8Array.from(hex.match(/../g) || [], (byte) => parseInt(byte, 16));
}

function toHex(key) {
  return Array.from(key, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** Decodes a memory-comparable key. Returns null if it is not one. */
function decoded(key) {
  const inside = [];
  for (let at = 0; at + GROUP < key.length; at += GROUP + 1) {
    const zeros = 0xff - key[at + GROUP];
    if (zeros > GROUP) {
      return null;
    }
    inside.push(...key.subarray(at, at + GROUP - zeros));
    if (zeros > 0) {
      return at + GROUP + 1 === key.length ? Uint8Array.from(inside) : null;
    }
  }
  return null;
}

/** The memory-comparable encoding of a key. */
function encoded(key) {
  const groups = [];
  for (let at = 0; at <= key.length; at += GROUP) {
    const group = key.subarray(at, at + GROUP);
    const zeros = GROUP - group.length;
    groups.push(...group, ...new Array(zeros).fill(0), 0xff - zeros);
  }
  return Uint8Array.from(groups);
}

function number(key, at) {
  const view = new DataView(key.buffer, key.byteOffset + at, GROUP);
  return view.getBigInt64(0) ^ (BigInt(SIGN) << 56n);
}

/** Describes a TiDB table, row or index key. Returns null for any other key. */
function ofTable(key) {
  if (key[0] !== 't'.charCodeAt(0) || key.length < 1 + GROUP) {
    return null;
  }
  const table = `table ${BigInt.asIntN(64, number(key, 1))}`;
  const kind = String.fromCharCode(...key.subarray(1 + GROUP, 3 + GROUP));
  if (key.length < 3 + 2 * GROUP || (kind !== '_r' && kind !== '_i')) {
    return key.length === 1 + GROUP ? table : kind === '_r' ? `${table}, rows` : `${table}, indexes`;
  }
  return `${table}, ${kind === '_r' ? 'row' : 'index'} ${BigInt.asIntN(64, number(key, 3 + GROUP))}`;
}

function printable(key) {
  return Array.from(key, (byte) =>
    byte >= 0x20 && byte < 0x7f && byte !== 0x5c ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`).join('');
}

/**
 * Describes an API V2 key, or returns null. It begins with x (r for RawKV) and a three-byte keyspace ID.
 * Only IDs whose first byte is zero count, so that text keys of API V1 stay text.
 */
function ofKeyspace(key) {
  const mode = { x: 'keyspace', r: 'raw keyspace' }[String.fromCharCode(key[0])];
  if (!mode || key.length < KEYSPACE_PREFIX || key[1] !== 0) {
    return null;
  }
  const keyspace = `${mode} ${key[2] * 256 + key[3]}`;
  const rest = key.subarray(KEYSPACE_PREFIX);
  return rest.length === 0 ? keyspace : `${keyspace}, ${ofTable(rest) || printable(rest)}`;
}

/** Describes a region boundary. */
export function keyText(hex, end = false) {
  if (!hex) {
    return end ? 'end' : 'start';
  }
  const key = fromHex(hex);
  const inside = decoded(key) || key;
  return ofKeyspace(inside) || ofTable(inside) || printable(inside);
}

/**
 * Converts a key that the user typed to hexadecimal, in the same encoding as the region boundaries.
 *
 * @param bounds a sample of the boundaries, in hexadecimal
 */
export function typedKey(text, bounds) {
  const key = new TextEncoder().encode(text);
  const known = bounds.filter((hex) => hex);
  const transactional = known.length > 0 && known.every((hex) => decoded(fromHex(hex)));
  return toHex(transactional ? encoded(key) : key);
}
