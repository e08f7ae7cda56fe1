package io.rutile.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.RawWriteBatch;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.raw.RawEntries;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RawKV SST files, as {@code RawKVClient.ingest} requests them. */
class RawPairWriterTest {
  private static final int TTL_SECONDS = 60;
  private static final SSTMeta META =
      SSTMeta.newBuilder().setUuid(ByteString.copyFrom(new byte[16])).setRegionId(1).build();

  @TempDir Path directory;

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final ManualClock clock = new ManualClock(7_000);

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private List<SSTMeta> write(StoredFiles files, APIVersion version, String key, int ttl) {
    RawWriteBatch batch =
        RawWriteBatch.newBuilder()
            .setTtl(ttl)
            .addPairs(
                Pair.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFromUtf8("v")))
            .build();
    try (RawPairWriter writer = new RawPairWriter(engine, files.folder(), META, version, clock)) {
      writer.write(batch);
      return writer.finish();
    }
  }

  @Test
  void pairsExpireAfterTheirTtl() {
    StoredFiles files = new StoredFiles(directory);
    assertThat(files.ingest(engine, write(files, APIVersion.V1TTL, "k", TTL_SECONDS))).isTrue();
    byte[] stored = engine.get(Cf.DEFAULT, KeyCodec.dataKey(bytes("k")));
    RawEntries entries = new RawEntries(APIVersion.V1TTL);
    assertThat(entries.visibleValue(stored, 7 + TTL_SECONDS - 1)).isEqualTo(bytes("v"));
    assertThat(entries.visibleValue(stored, 7 + TTL_SECONDS)).isNull();
  }

  @Test
  void unsupportedTtlsAndKeyModesAreRejected() {
    StoredFiles files = new StoredFiles(directory);
    assertThatThrownBy(() -> write(files, APIVersion.V1, "k", TTL_SECONDS))
        .hasMessageContaining("TtlNotEnabled");
    assertThatThrownBy(() -> write(files, APIVersion.V2, "x", 0))
        .hasMessageContaining("InvalidKeyMode");
    assertThat(files.folder().staged()).isEmpty();
  }
}
