package io.rutile.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import org.junit.jupiter.api.Test;

class HistoryCompactorTest {
  @Test
  void aNewLeaderCompactsWhatExpiredWhileItWasAFollower() {
    ManualClock clock = new ManualClock(0);
    MemoryMetaStore store = new MemoryMetaStore(clock);
    HistoryCompactor compactor = new HistoryCompactor(clock, store);
    long[] revisionByMinute = new long[93];
    for (int minute = 0; minute < revisionByMinute.length; minute++) {
      new MetaKv(store).put("key", "value " + minute);
      revisionByMinute[minute] = store.revision();
      compactor.sample();
      clock.advanceMillis(60_000);
    }
    assertThat(store.compactRevision()).isLessThan(revisionByMinute[0]);

    compactor.compact();

    assertThat(store.compactRevision()).isEqualTo(revisionByMinute[30]);
  }
}
