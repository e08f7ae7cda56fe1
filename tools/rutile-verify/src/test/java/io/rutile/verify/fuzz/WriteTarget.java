package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.error.CorruptionException;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import java.util.List;

/** Fuzzes the write CF codec. Whatever decodes must round-trip. */
final class WriteTarget implements FuzzTarget {
  @Override
  public String name() {
    return "write";
  }

  @Override
  public List<byte[]> seeds() {
    byte[] value = {1, 2, 3};
    return List.of(
        new Write(WriteType.PUT, 5, value).encode(),
        new Write(WriteType.PUT, 1L << 50, value, true, 77L, LastChange.UNKNOWN, 3).encode(),
        new Write(WriteType.LOCK, 6, null, false, 0L, LastChange.ofParts(4, 2), 0).encode(),
        Write.rollback(8, true).encode());
  }

  @Override
  public void check(byte[] input) {
    Write write;
    try {
      write = WriteCodec.decode(input);
    } catch (CorruptionException e) {
      return;
    }
    byte[] encoded = write.encode();
    assertThat(WriteCodec.decode(encoded)).isEqualTo(write);
    assertThat(WriteCodec.decode(encoded).encode()).isEqualTo(encoded);
  }
}
