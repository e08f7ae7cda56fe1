package io.rutile.txn.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import org.junit.jupiter.api.Test;

class CompactionPlanTest {
  @Test
  void joinsRangesOfOneColumnFamilyUpToTheLimit() {
    try (MemoryKvEngine engine = new MemoryKvEngine();
        WriteBatch batch = engine.newWriteBatch()) {
      for (int key = 0; key < 10; key++) {
        batch.put(Cf.WRITE, key(key), new byte[99]);
      }
      engine.write(batch, false);
      CompactionPlan plan = new CompactionPlan(engine);
      plan.add(compaction(Cf.DEFAULT, 1));
      for (int key : new int[] {8, 2, 0, 4}) {
        plan.add(compaction(Cf.WRITE, key));
      }

      assertThat(plan.joined(300))
          .map(span -> span.cf() + " " + span.range().start()[0] + "-" + span.range().end()[0])
          .containsExactly("WRITE 0-3", "WRITE 4-5", "WRITE 8-9", "DEFAULT 1-2");
      assertThat(plan.joined(300).getFirst().garbageShare()).isEqualTo(0.5);
    }
  }

  private static Compaction compaction(Cf cf, int key) {
    return new Compaction(cf, new KeyRange(key(key), key(key + 1)), 0.75, false, false);
  }

  private static byte[] key(int number) {
    return new byte[] {(byte) number};
  }
}
