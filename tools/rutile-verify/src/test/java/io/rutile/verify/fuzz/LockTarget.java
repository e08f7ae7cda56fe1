package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.error.CorruptionException;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.SharedLocks;
import java.util.List;

/** Fuzzes the lock CF codec. Whatever decodes must round-trip. */
final class LockTarget implements FuzzTarget {
  private static final byte[] PRIMARY = {'p', 'r', 'i'};

  @Override
  public String name() {
    return "lock";
  }

  @Override
  public List<byte[]> seeds() {
    Lock plain = Lock.builder(LockType.PUT, PRIMARY, 5).ttl(3000).build();
    Lock full =
        Lock.builder(LockType.PUT, PRIMARY, 1L << 50)
            .ttl(20_000)
            .shortValue(new byte[] {1, 2, 3})
            .forUpdateTs(1L << 51)
            .txnSize(3)
            .minCommitTs(1L << 52)
            .asyncCommit(List.of(new byte[] {'a'}, new byte[] {'b'}))
            .rollbackTs(new long[] {7, 8})
            .txnSource(2)
            .generation(9)
            .build();
    Lock shared = Lock.builder(LockType.PESSIMISTIC, PRIMARY, 6).ttl(1).forUpdateTs(7).build();
    return List.of(plain.encode(), full.encode(), new SharedLocks(true, List.of(shared)).encode());
  }

  @Override
  public void check(byte[] input) {
    LockRecord record;
    try {
      record = LockCodec.decode(input);
    } catch (CorruptionException e) {
      return;
    }
    byte[] encoded = record.encode();
    assertThat(LockCodec.decode(encoded).encode()).isEqualTo(encoded);
  }
}
