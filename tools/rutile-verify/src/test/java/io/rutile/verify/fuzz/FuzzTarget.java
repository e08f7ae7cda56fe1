package io.rutile.verify.fuzz;

import java.util.List;

/** A decoder under test, and the properties that must hold for any input. Used by one thread. */
interface FuzzTarget extends AutoCloseable {
  /** Returns the target's name, as used in reports and on command lines. */
  String name();

  /** The seed corpus, mostly valid inputs. Each is also checked unmodified. */
  List<byte[]> seeds();

  /**
   * Decodes {@code input}.
   *
   * @throws AssertionError if a property does not hold
   * @throws RuntimeException an undeclared exception of the decoder, which is a finding too
   */
  void check(byte[] input);

  @Override
  default void close() {}
}
