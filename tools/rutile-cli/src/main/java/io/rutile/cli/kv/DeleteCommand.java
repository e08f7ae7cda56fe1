package io.rutile.cli.kv;

import com.google.common.collect.Iterables;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "delete", description = "Deletes a key, if it exists.")
final class DeleteCommand extends KvSubcommand {
  private static final int KEYS_PER_TRANSACTION = 1000;

  /** Covers transactions that begin while a range is being checked. */
  private static final long CLOCK_MARGIN = TimeStamp.compose(TimeUnit.DAYS.toMillis(1), 0);

  @Parameters(paramLabel = "KEY")
  private String key;

  @Option(
      names = "--prefix",
      description = "Delete all keys that begin with KEY; this is not atomic")
  private boolean prefix;

  @Override
  int run() {
    Bytes keyBytes = decodeKey(key);
    try (Rutile db = connect()) {
      if (prefix && raw) {
        return deleteRaw(db, Range.prefix(keyBytes));
      } else if (prefix) {
        deleteAll(db, Range.prefix(keyBytes));
      } else if (raw) {
        db.raw().delete(keyBytes);
      } else {
        db.update(txn -> txn.delete(keyBytes));
      }
    }
    return ExitCode.OK;
  }

  /** Without a keyspace, raw keys share a column family with the long values of transactions. */
  private int deleteRaw(Rutile db, Range range) {
    if (!hasKeyspace()) {
      long now = db.timestamp();
      for (KeyValue entry : db.raw().scan(range).keysOnly()) {
        Optional<Bytes> owner = transactionalKey(entry.key().toByteArray(), now);
        if (owner.isPresent()) {
          tell(
              "rutile: nothing was deleted, because the prefix also covers a value of the"
                  + " transactional key "
                  + owner.get()
                  + "; use a longer prefix, or delete the raw keys one by one");
          return ExitCode.SOFTWARE;
        }
      }
    }
    db.raw().deleteRange(range);
    return ExitCode.OK;
  }

  /** A transaction stores a long value under the encoded key, followed by its start ts. */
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

  private static void deleteAll(Rutile db, Range range) {
    Iterable<KeyValue> entries = db.snapshot().scan(range).keysOnly();
    for (List<KeyValue> batch : Iterables.partition(entries, KEYS_PER_TRANSACTION)) {
      db.update(txn -> batch.forEach(entry -> txn.delete(entry.key())));
    }
  }
}
