package io.rutile.verify.fuzz;

import java.util.List;

/** A decoder, and what must hold whatever it is given. Used by one thread. */
interface FuzzTarget extends AutoCloseable {
  /** Its name in reports and on command lines. */
  String name();

  /** Inputs to be mutated, most of them good; each is checked itself first. */
  List<byte[]> seeds();

  /**
   * Decodes {@code input}.
   *
   * @throws AssertionError when a property does not hold
   * @throws RuntimeException which the decoder does not declare: a finding, too
   */
  void check(byte[] input);

  @Override
  default void close() {}
}
