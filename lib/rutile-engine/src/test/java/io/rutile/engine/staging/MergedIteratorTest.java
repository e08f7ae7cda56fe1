package io.rutile.engine.staging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Prefix seeks over an engine's cursor that ends with the prefix, as it does among tombstones. */
class MergedIteratorTest {
  @Test
  void endsWithTheEngineInsteadOfSkippingStoredKeys() {
    assertThat(keysOfPrefixA(List.of("a1", "b1"), List.of("a2", "c1"))).containsExactly("a1", "a2");
    assertThat(keysOfPrefixA(List.of("b1"), List.of("c1"))).isEmpty();
  }

  @Test
  void showsStagedKeysOfThePrefixThatTheEngineLacks() {
    assertThat(keysOfPrefixA(List.of("b1"), List.of("a1", "a2"))).containsExactly("a1", "a2");
  }

  private static List<String> keysOfPrefixA(List<String> stored, List<String> staged) {
    StagedChanges changes = StagedChanges.NONE.with(puts(staged), _ -> true);
    List<String> keys = new ArrayList<>();
    try (MemoryKvEngine engine = new MemoryKvEngine()) {
      engine.write(puts(stored), false);
      EngineIterator endsEarly =
          engine.iterator(Cf.WRITE, Bytes.EMPTY, bytes("b"), ReadOptions.DEFAULT);
      try (EngineIterator merged =
          new MergedIterator(changes.of(Cf.WRITE), endsEarly, Bytes.EMPTY, Bytes.EMPTY)) {
        for (merged.seek(bytes("a0"), 1); merged.valid(); merged.next()) {
          keys.add(new String(merged.key(), UTF_8));
        }
      }
    }
    return keys;
  }

  private static EncodedBatch puts(List<String> keys) {
    EncodedBatch batch = new EncodedBatch();
    keys.forEach(key -> batch.put(Cf.WRITE, bytes(key), bytes("v")));
    return batch;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
