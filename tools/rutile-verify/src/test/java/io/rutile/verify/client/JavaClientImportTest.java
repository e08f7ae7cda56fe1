package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.verify.process.Playground;
import io.rutile.verify.workload.Connections;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiSession;
import org.tikv.common.util.Pair;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;

/** TiKV's Java client ingests SSTs into three stores. The data must survive the loss of a store. */
@Tag("night")
class JavaClientImportTest {
  private static final int ENTRIES = 100_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private static ByteString bytes(String format, int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, format, number));
  }

  @Test
  void ingestedDataSurvivesTheLossOfAStore() throws Exception {
    List<Pair<ByteString, ByteString>> pairs = new ArrayList<>();
    for (int i = 0; i < ENTRIES; i++) {
      pairs.add(Pair.create(bytes("key-%06d", i), bytes("value-%d", i)));
    }
    try (Playground playground = Playground.start(directory, 3);
        Connections connections = new Connections(playground.pdEndpoint());
        TiSession session =
            TiSession.create(
                JavaClients.withLongTimeouts(
                    TiConfiguration.createRawDefault(playground.pdEndpoint())));
        RawKVClient raw = session.createRawClient()) {
      playground.await("three replicas", () -> connections.isReplicated(3));
      raw.ingest(pairs);
      assertThat(raw.scanPrefix(ByteString.copyFromUtf8("key-"))).hasSize(ENTRIES);
      playground.stores().getFirst().destroyForcibly();
      for (int i = 0; i < ENTRIES; i += ENTRIES / 10) {
        assertThat(raw.get(pairs.get(i).first)).hasValue(pairs.get(i).second);
      }
    }
  }
}
