package io.rutile.verify.fuzz;

import io.rutile.txn.raw.RawFormatProbe;
import java.util.List;

/**
 * Fuzzes the stored RawKV values of each API version, which must round-trip or be rejected as
 * corrupt.
 */
final class RawValueTarget implements FuzzTarget {
  @Override
  public String name() {
    return "raw-value";
  }

  @Override
  public List<byte[]> seeds() {
    return RawFormatProbe.examples();
  }

  @Override
  public void check(byte[] input) {
    RawFormatProbe.check(input);
  }
}
