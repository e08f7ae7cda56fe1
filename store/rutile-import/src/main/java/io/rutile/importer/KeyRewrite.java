package io.rutile.importer;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.importsstpb.DownloadRequestType;
import io.rutile.proto.importsstpb.RewriteRule;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Gives the entries of a backup's file the keys that they have where they are restored: a new
 * prefix, since tables have new ids there, and perhaps one new timestamp. Entries outside of the
 * wanted range or time are left out. Immutable.
 *
 * <p>Prefixes and range are plain keys in requests of type Keyspace; in older ones they are parts
 * of encoded keys. The range is one of new keys.
 */
final class KeyRewrite {
  private final byte[] oldPrefix;
  private final byte[] newPrefix;
  private final RewriteRule rule;
  private final boolean plain;
  private final Cf cf;

  /** Of old keys, encoded as in the file. */
  private final byte[] start;

  /** The last old key, or the first one behind it; empty for no bound. */
  private final byte[] end;

  private final boolean endExclusive;

  KeyRewrite(SSTMeta meta, RewriteRule rule, DownloadRequestType type) {
    this.oldPrefix = rule.getOldKeyPrefix().toByteArray();
    this.newPrefix = rule.getNewKeyPrefix().toByteArray();
    this.rule = rule;
    this.plain = type == DownloadRequestType.Keyspace;
    this.cf = ImportFolder.family(meta);
    byte[] from = meta.getRange().getStart().toByteArray();
    byte[] to = meta.getRange().getEnd().toByteArray();
    this.start = from.length == 0 ? from : inFile(oldKey("SST start range", from));
    boolean behindPrefix =
        meta.getEndKeyExclusive()
            && to.length > 0
            && !Bytes.startsWith(to, newPrefix)
            && Arrays.equals(to, Bytes.prefixEnd(newPrefix));
    if (to.length == 0) {
      this.end = to;
    } else {
      this.end = inFile(behindPrefix ? Bytes.prefixEnd(oldPrefix) : oldKey("SST end range", to));
    }
    this.endExclusive = meta.getEndKeyExclusive();
  }

  private byte[] oldKey(String what, byte[] key) {
    if (!Bytes.startsWith(key, newPrefix)) {
      throw ImportException.wrongKeyPrefix(
          what
              + " has wrong prefix: "
              + Bytes.hex(key)
              + " does not begin with "
              + Bytes.hex(newPrefix));
    }
    return replaced(key, newPrefix, oldPrefix);
  }

  private static byte[] replaced(byte[] key, byte[] prefix, byte[] other) {
    return Bytes.concat(other, Arrays.copyOfRange(key, prefix.length, key.length));
  }

  private byte[] inFile(byte[] key) {
    return plain && key.length > 0 ? KeyCodec.encode(key) : key;
  }

  /** Whether entries stay as they are. */
  boolean isIdentity() {
    return Arrays.equals(oldPrefix, newPrefix)
        && rule.getNewTimestamp() == 0
        && rule.getIgnoreAfterTimestamp() == 0
        && rule.getIgnoreBeforeTimestamp() == 0;
  }

  /** The first key of the file that is wanted; empty for the first of all. */
  byte[] start() {
    return start;
  }

  /** Whether this key of the file, and all behind it, lie behind the wanted range. */
  boolean isBehind(byte[] key) {
    if (end.length == 0) {
      return false;
    }
    int order = Bytes.compare(key, end);
    return endExclusive ? order >= 0 : order > 0;
  }

  /** The new key of an entry; null when the entry is left out. */
  byte @Nullable [] key(byte[] key) {
    if (rule.getIgnoreAfterTimestamp() != 0
        && Long.compareUnsigned(KeyCodec.timestamp(key), rule.getIgnoreAfterTimestamp()) > 0) {
      return null;
    }
    if (rule.getIgnoreBeforeTimestamp() != 0
        && Long.compareUnsigned(KeyCodec.timestamp(key), rule.getIgnoreBeforeTimestamp()) < 0) {
      return null;
    }
    byte[] old = plain ? KeyCodec.decode(KeyCodec.truncateTimestamp(key)) : key;
    if (!Bytes.startsWith(old, oldPrefix)) {
      throw ImportException.wrongKeyPrefix(
          "Key in SST has wrong prefix: "
              + Bytes.hex(key)
              + " does not begin with "
              + Bytes.hex(oldPrefix));
    }
    byte[] renamed = replaced(old, oldPrefix, newPrefix);
    byte[] result = plain ? KeyCodec.encode(renamed, KeyCodec.timestamp(key)) : renamed;
    return rule.getNewTimestamp() == 0
        ? result
        : KeyCodec.appendTimestamp(KeyCodec.truncateTimestamp(result), rule.getNewTimestamp());
  }

  /** The value that belongs to the new key: a record names its transaction's start. */
  byte[] value(byte[] value) {
    if (rule.getNewTimestamp() == 0 || cf != Cf.WRITE) {
      return value;
    }
    Write old = WriteCodec.decode(value);
    return new Write(
            old.type(),
            rule.getNewTimestamp(),
            old.shortValue(),
            old.hasOverlappedRollback(),
            old.gcFence(),
            old.lastChange(),
            old.txnSource())
        .encode();
  }
}
