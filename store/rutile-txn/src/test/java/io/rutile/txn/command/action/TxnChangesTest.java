package io.rutile.txn.command.action;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.region.Modify;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.SharedLocks;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class TxnChangesTest {
  @Test
  void releasingManySharedLockHoldersWritesTheLockOnce() {
    byte[] key = {1};
    SharedLocks remaining =
        new SharedLocks(
            false,
            LongStream.rangeClosed(1, 100)
                .mapToObj(ts -> Lock.builder(LockType.LOCK, key, ts).build())
                .toList());
    TxnChanges changes = new TxnChanges();
    for (Lock member : remaining.members().subList(0, 99)) {
      changes.unlock(key, remaining, member, 0);
      remaining = remaining.without(member.startTs());
    }

    assertThat(changes.modifies()).hasSize(1);
    assertThat(((Modify.Put) changes.modifies().getFirst()).value()).isEqualTo(remaining.encode());
    assertThat(changes.sizeBytes()).isEqualTo(1 + remaining.encode().length);
    assertThat(changes.released()).hasSize(99);
  }
}
