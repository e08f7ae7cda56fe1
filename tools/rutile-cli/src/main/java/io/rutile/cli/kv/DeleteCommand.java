package io.rutile.cli.kv;

import com.google.common.collect.Iterables;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "delete", description = "Deletes a key, if it exists.")
final class DeleteCommand extends KvSubcommand {
  private static final int KEYS_PER_TRANSACTION = 1000;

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
      if (prefix) {
        deleteAll(db, Range.prefix(keyBytes));
      } else if (raw) {
        db.raw().delete(keyBytes);
      } else {
        db.update(txn -> txn.delete(keyBytes));
      }
    }
    return ExitCode.OK;
  }

  private void deleteAll(Rutile db, Range range) {
    if (raw) {
      db.raw().deleteRange(range);
      return;
    }
    Iterable<KeyValue> entries = db.snapshot().scan(range).keysOnly();
    for (List<KeyValue> batch : Iterables.partition(entries, KEYS_PER_TRANSACTION)) {
      db.update(txn -> batch.forEach(entry -> txn.delete(entry.key())));
    }
  }
}
