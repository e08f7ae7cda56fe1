package io.rutile.cli.kv;

import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "delete", description = "Deletes a key if it exists, or a range of keys.")
final class DeleteCommand extends KvSubcommand {
  /**
   * How far above the current timestamp a start ts is still considered plausible, to allow for
   * transactions that begin while the range is being checked.
   */
  private static final long CLOCK_MARGIN = TimeStamp.compose(TimeUnit.DAYS.toMillis(1), 0);

  @Parameters(paramLabel = "KEY")
  private String key;

  @Option(
      names = "--prefix",
      description =
          "Delete all keys that begin with KEY; this is not atomic, and running it again resumes it")
  private boolean prefix;

  @Option(
      names = "--to",
      paramLabel = "END",
      description = "Like --prefix, for the keys from KEY up to but excluding END")
  private @Nullable String to;

  @Override
  int run() {
    Bytes keyBytes = decodeKey(key);
    Range range = range(keyBytes);
    try (Rutile db = connect()) {
      if (range != null && raw) {
        return deleteRaw(db, range);
      } else if (range != null) {
        deleteAll(db, range);
      } else if (raw) {
        db.raw().delete(keyBytes);
      } else {
        db.update(txn -> txn.delete(keyBytes));
      }
    }
    return ExitCode.OK;
  }

  private @Nullable Range range(Bytes first) {
    if (to == null) {
      return prefix ? prefixRange(key) : null;
    }
    Bytes end = decodeKey(to);
    if (prefix || first.compareTo(end) > 0) {
      throw usageError(prefix ? "give either --prefix or --to" : "KEY must not be above --to");
    }
    return Range.of(first, end);
  }

  /**
   * Deletes a raw range, unless it contains transactional data. Without a keyspace, raw keys share
   * a column family with the long values of transactions.
   */
  private int deleteRaw(Rutile db, Range range) {
    if (!hasKeyspace()) {
      long now = db.timestamp();
      for (KeyValue entry : db.raw().scan(range).keysOnly()) {
        Optional<Bytes> txnKey = transactionalKey(entry.key().toByteArray(), now);
        if (txnKey.isPresent()) {
          printErr(
              "rutile: nothing was deleted, because the prefix also covers a value of the"
                  + " transactional key "
                  + txnKey.get()
                  + "; use a longer prefix, or delete the raw keys one by one");
          return ExitCode.SOFTWARE;
        }
      }
    }
    db.raw().deleteRange(range);
    return ExitCode.OK;
  }

  /**
   * Returns the transactional key if {@code stored} looks like the key of a transaction's long
   * value, which is the encoded key followed by the start ts.
   */
  private static Optional<Bytes> transactionalKey(byte[] stored, long now) {
    if (stored.length <= KeyCodec.TIMESTAMP_LENGTH) {
      return Optional.empty();
    }
    long startTs = KeyCodec.timestamp(stored);
    byte[] key = KeyCodec.decodeBound(KeyCodec.truncateTimestamp(stored));
    boolean matches =
        startTs > 0
            && startTs <= now + CLOCK_MARGIN
            && Arrays.equals(KeyCodec.encode(key, startTs), stored);
    return matches ? Optional.of(Bytes.of(key)) : Optional.empty();
  }

  private void deleteAll(Rutile db, Range range) {
    Progress progress = progress("Deleted");
    long deleted = bulk(db, progress, null).deleteRange(range);
    if (progress.wasShown()) {
      printErr(progress.describe(deleted) + ".");
    }
  }
}
