package io.rutile.txn.read;

import io.rutile.base.memory.OffHeap;

/** Takes the pairs of a scan. Memory that is given by address is good only during the call. */
public interface PairSink {
  void add(byte[] key, byte[] value);

  default void add(long keyAddress, int keyLength, long valueAddress, int valueLength) {
    add(OffHeap.toArray(keyAddress, keyLength), OffHeap.toArray(valueAddress, valueLength));
  }
}
