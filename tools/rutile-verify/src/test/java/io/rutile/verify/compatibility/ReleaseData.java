package io.rutile.verify.compatibility;

import io.rutile.client.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The contents of the fixtures that {@link ReleaseDataWriter} records. They are written in rounds,
 * each of which ends up in a different kind of file. Never change a value, because old fixtures
 * contain it.
 */
final class ReleaseData {
  static final Path FOLDER = Path.of("src/test/resources/releases");
  static final String TXN = "txn-";
  static final String RAW = "raw-";

  /**
   * The prefix of the raw key that stores a round's last timestamp. The round's ordinal follows it.
   */
  static final String TIMESTAMP = "ts-";

  private static final int KEYS = 300;

  enum Round {
    COMPACTED_SST,
    WAL,
    RAFT_LOG_ONLY
  }

  private ReleaseData() {}

  /** The puts and deletes of a round. Long values go to the default CF, and are compressible. */
  static SortedMap<Bytes, Optional<Bytes>> changes(String prefix, Round round) {
    SortedMap<Bytes, Optional<Bytes>> changes = new TreeMap<>();
    int step = round.ordinal() + 1;
    for (int i = 0; i < KEYS; i += step) {
      String value = (round + "-" + i + ";").repeat(i % 25 == 0 ? 200 : 1);
      boolean deleted = i % 7 == round.ordinal();
      changes.put(Bytes.of(prefix + i), deleted ? Optional.empty() : Optional.of(Bytes.of(value)));
    }
    return changes;
  }

  static SortedMap<Bytes, Bytes> dataAfter(String prefix, Round last) {
    SortedMap<Bytes, Bytes> data = new TreeMap<>();
    for (int i = 0; i <= last.ordinal(); i++) {
      changes(prefix, Round.values()[i])
          .forEach((key, value) -> data.compute(key, (_, _) -> value.orElse(null)));
    }
    return data;
  }

  /** Writes the fixtures' master key into a directory, and returns the settings that use it. */
  static Map<String, String> encryption(Path directory) throws IOException {
    Path key = Files.writeString(directory.resolve("master.key"), "5a".repeat(32) + "\n");
    return Map.of(
        "security.encryption.data-encryption-method", "aes256-ctr",
        "security.encryption.master-key.type", "file",
        "security.encryption.master-key.path", key.toString());
  }
}
