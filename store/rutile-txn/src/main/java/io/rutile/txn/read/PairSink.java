package io.rutile.txn.read;

import io.rutile.base.memory.OffHeap;

/** Receives the pairs of a scan. Addresses are valid only during the call. */
public interface PairSink {
  void add(byte[] key, byte[] value);

  default void add(long keyAddress, int keyLength, long valueAddress, int valueLength) {
    add(OffHeap.toArray(keyAddress, keyLength), OffHeap.toArray(valueAddress, valueLength));
  }
}
