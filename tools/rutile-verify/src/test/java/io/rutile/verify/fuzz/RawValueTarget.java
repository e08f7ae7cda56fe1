package io.rutile.verify.fuzz;

import io.rutile.txn.raw.RawFormatProbe;
import java.util.List;

/** Stored raw values of each API version: seen, or refused as damaged, and written the same. */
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
