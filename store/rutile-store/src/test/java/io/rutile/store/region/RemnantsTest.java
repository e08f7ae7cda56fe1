package io.rutile.store.region;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.Remnant;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class RemnantsTest {
  private final MemoryKvEngine engine = new MemoryKvEngine();

  @Test
  void regionCreatedOverARemnantByAnEarlierReleaseKeepsItsRows() {
    Remnant whole = remnant("", "");
    write(batch -> {
      Remnants.put(batch, whole);
      batch.put(Cf.DEFAULT, key("a"), key("a"));
      batch.put(Cf.DEFAULT, key("h"), key("h"));
      batch.put(
          Cf.RAFT,
          LocalKeys.regionState(1),
          InitialStates.regionState(region("g", "m")).toByteArray());
    });

    Remnants.reconcile(engine);
    assertThat(Remnants.overlapping(engine, Bytes.EMPTY, Bytes.EMPTY))
        .containsExactly(remnant("", "g"), remnant("m", ""));

    write(batch -> Remnants.delete(engine, batch, whole));
    assertThat(engine.get(Cf.DEFAULT, key("a"))).as("released before it was cut").isNotNull();

    write(batch -> Remnants.delete(engine, batch, remnant("", "g")));
    assertThat(engine.get(Cf.DEFAULT, key("a"))).isNull();
    assertThat(engine.get(Cf.DEFAULT, key("h"))).isNotNull();
    assertThat(Remnants.scanFrom(engine, Bytes.EMPTY, 1 << 10)).containsExactly(remnant("m", ""));
  }

  private void write(Consumer<WriteBatch> changes) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      changes.accept(batch);
      engine.write(batch, true);
    }
  }

  private static byte[] key(String key) {
    return DataKeys.of(key.getBytes(UTF_8));
  }

  private static Remnant remnant(String start, String end) {
    return Remnants.of(region(start, end), 5, 9);
  }

  private static Region region(String start, String end) {
    return Region.newBuilder()
        .setId(1)
        .setStartKey(ByteString.copyFromUtf8(start))
        .setEndKey(ByteString.copyFromUtf8(end))
        .build();
  }
}
