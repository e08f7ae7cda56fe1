package io.rutile.store.read;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import org.junit.jupiter.api.Test;

class SharedSnapshotsTest {
  private static final byte[] KEY = "zkey".getBytes(UTF_8);

  private final KvEngine below = new MemoryKvEngine();

  @Test
  void readsShareUntilAnybodyWrites() {
    expectSharing(below, below);
  }

  /** Whoever writes past the row cache is heard as well. */
  @Test
  void readsThroughTheRowCacheDoSoToo() {
    KvEngine caching = IndexedEngine.over(below, IndexOptions.SMALL);
    expectSharing(caching, caching);
    expectSharing(caching, below);
  }

  private static void expectSharing(KvEngine read, KvEngine written) {
    try (SharedSnapshots snapshots = new SharedSnapshots(read)) {
      write(written, "one");
      SharedSnapshots.Shared first = snapshots.acquire();
      SharedSnapshots.Shared second = snapshots.acquire();
      assertThat(second).isSameAs(first);
      write(written, "two");
      SharedSnapshots.Shared third = snapshots.acquire();
      assertThat(third.snapshot().get(Cf.DEFAULT, KEY)).isEqualTo("two".getBytes(UTF_8));
      assertThat(first.snapshot().get(Cf.DEFAULT, KEY)).isEqualTo("one".getBytes(UTF_8));
      first.release();
      second.release();
      third.release();
    }
  }

  private static void write(KvEngine engine, String value) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, KEY, value.getBytes(UTF_8));
      engine.write(batch, false);
    }
  }
}
