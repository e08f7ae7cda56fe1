package io.rutile.txn.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.txn.testing.QueuePool;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RangeDestroyerTest {
  private final List<String> steps = new ArrayList<>();

  /** An SST of the lock CF may hold the tombstone of a lock that is in another SST. */
  @Test
  void locksAreDeletedByAWriteAndNeverByDroppingFiles() {
    MemoryKvEngine data = new MemoryKvEngine();
    byte[] start = KeyCodec.encode(new byte[] {'a'});
    byte[] end = KeyCodec.encode(new byte[] {'b'});
    byte[] key = KeyCodec.dataKey(start);
    for (Cf cf : Cf.data()) {
      WriteBatch batch = data.newWriteBatch();
      batch.put(cf, key, new byte[1]);
      data.write(batch, false);
    }
    new RangeDestroyer(recording(data), new QueuePool())
        .destroy(start, end)
        .toCompletableFuture()
        .join();
    assertThat(steps).containsExactly("files of WRITE", "files of DEFAULT", "write");
    for (Cf cf : Cf.data()) {
      assertThat(data.get(cf, key)).as("%s", cf).isNull();
    }
  }

  private ForwardingEngine recording(MemoryKvEngine data) {
    return new ForwardingEngine(data) {
      @Override
      public void deleteFilesInRange(Cf cf, byte[] start, byte[] end) {
        steps.add("files of " + cf);
        super.deleteFilesInRange(cf, start, end);
      }

      @Override
      public void write(WriteBatch batch, boolean sync) {
        steps.add("write");
        super.write(batch, sync);
      }
    };
  }
}
