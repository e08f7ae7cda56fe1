package io.rutile.importer;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.importsstpb.DownloadRequestType;
import io.rutile.proto.importsstpb.RewriteRule;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites the keys of a backup file for a restore: a new prefix, since restored tables have new
 * IDs, and optionally a new timestamp. Entries outside the requested key or time range are dropped.
 * Immutable.
 *
 * <p>The prefixes and the range are user keys in requests of type Keyspace, and prefixes of encoded
 * keys in legacy requests. The range refers to the new keys.
 */
final class KeyRewrite {
  private final byte[] oldPrefix;
  private final byte[] newPrefix;
  private final RewriteRule rule;
  private final boolean usesUserKeys;
  private final Cf cf;

  /** The start of the range with the old prefix, encoded as in the file. */
  private final byte[] start;

  /** The end of the range with the old prefix; empty for no bound. */
  private final byte[] end;

  private final boolean endExclusive;

  KeyRewrite(SSTMeta meta, RewriteRule rule, DownloadRequestType type) {
    this.oldPrefix = rule.getOldKeyPrefix().toByteArray();
    this.newPrefix = rule.getNewKeyPrefix().toByteArray();
    this.rule = rule;
    this.usesUserKeys = type == DownloadRequestType.Keyspace;
    this.cf = ImportFolder.columnFamily(meta);
    byte[] from = meta.getRange().getStart().toByteArray();
    byte[] to = meta.getRange().getEnd().toByteArray();
    this.start = from.length == 0 ? from : toFileKey(oldKey("SST start range", from));
    boolean endsAfterPrefix =
        meta.getEndKeyExclusive()
            && to.length > 0
            && !Bytes.startsWith(to, newPrefix)
            && Arrays.equals(to, Bytes.prefixEnd(newPrefix));
    if (to.length == 0) {
      this.end = to;
    } else {
      this.end =
          toFileKey(endsAfterPrefix ? Bytes.prefixEnd(oldPrefix) : oldKey("SST end range", to));
    }
    this.endExclusive = meta.getEndKeyExclusive();
  }

  private byte[] oldKey(String description, byte[] key) {
    if (!Bytes.startsWith(key, newPrefix)) {
      throw ImportException.wrongKeyPrefix(
          description
              + " has wrong prefix: "
              + Bytes.hex(key)
              + " does not begin with "
              + Bytes.hex(newPrefix));
    }
    return replacePrefix(key, newPrefix, oldPrefix);
  }

  private static byte[] replacePrefix(byte[] key, byte[] prefix, byte[] replacement) {
    return Bytes.concat(replacement, Arrays.copyOfRange(key, prefix.length, key.length));
  }

  private byte[] toFileKey(byte[] key) {
    return usesUserKeys && key.length > 0 ? KeyCodec.encode(key) : key;
  }

  /** Returns whether the rule leaves entries unchanged. */
  boolean isIdentity() {
    return Arrays.equals(oldPrefix, newPrefix)
        && rule.getNewTimestamp() == 0
        && rule.getIgnoreAfterTimestamp() == 0
        && rule.getIgnoreBeforeTimestamp() == 0;
  }

  /** Returns the first requested key in the file; empty for no bound. */
  byte[] start() {
    return start;
  }

  /** Returns whether this key of the file is past the end of the requested range. */
  boolean isPastEnd(byte[] key) {
    if (end.length == 0) {
      return false;
    }
    int comparison = Bytes.compare(key, end);
    return endExclusive ? comparison >= 0 : comparison > 0;
  }

  /** Returns the new key of an entry, or null if the entry is dropped. */
  byte @Nullable [] key(byte[] key) {
    if (rule.getIgnoreAfterTimestamp() != 0
        && Long.compareUnsigned(KeyCodec.timestamp(key), rule.getIgnoreAfterTimestamp()) > 0) {
      return null;
    }
    if (rule.getIgnoreBeforeTimestamp() != 0
        && Long.compareUnsigned(KeyCodec.timestamp(key), rule.getIgnoreBeforeTimestamp()) < 0) {
      return null;
    }
    byte[] old = usesUserKeys ? KeyCodec.decode(KeyCodec.truncateTimestamp(key)) : key;
    if (!Bytes.startsWith(old, oldPrefix)) {
      throw ImportException.wrongKeyPrefix(
          "Key in SST has wrong prefix: "
              + Bytes.hex(key)
              + " does not begin with "
              + Bytes.hex(oldPrefix));
    }
    byte[] newKey = replacePrefix(old, oldPrefix, newPrefix);
    byte[] result = usesUserKeys ? KeyCodec.encode(newKey, KeyCodec.timestamp(key)) : newKey;
    return rule.getNewTimestamp() == 0
        ? result
        : KeyCodec.appendTimestamp(KeyCodec.truncateTimestamp(result), rule.getNewTimestamp());
  }

  /** Returns the value for the new key. The start_ts in a write record is rewritten too. */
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
