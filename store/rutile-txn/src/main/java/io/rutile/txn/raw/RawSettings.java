package io.rutile.txn.raw;

import io.rutile.base.clock.Clock;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.keymode.ApiVersionGate;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The settings that all raw requests of a store share.
 *
 * @param format the storage format of the gate's API version
 * @param maxKeySize maximum size of a user key, in bytes ({@code storage.max-key-size})
 */
record RawSettings(ApiVersionGate gate, RawFormat format, int maxKeySize, Clock clock) {
  static RawSettings of(ApiVersionGate gate, int maxKeySize, Clock clock) {
    return new RawSettings(gate, RawFormat.of(gate.storageVersion()), maxKeySize, clock);
  }

  long nowSeconds() {
    return TimeUnit.MILLISECONDS.toSeconds(clock.wallMillis());
  }

  /** The start time of a new entry's TTL, in Unix seconds. */
  long ttlStartSeconds() {
    return TimeUnit.MILLISECONDS.toSeconds(TtlClock.startMillis(clock));
  }

  void checkKeys(String command, APIVersion request, List<byte[]> keys) {
    RawException.check(gate.checkRawVersion(command, request));
    for (byte[] key : keys) {
      RawException.check(gate.checkRawKey(command, request, key));
    }
  }

  void checkSize(byte[] userKey) {
    if (userKey.length > maxKeySize) {
      throw RawException.keyTooLarge(userKey.length, maxKeySize);
    }
  }

  void checkTtl(long ttl) {
    if (ttl != 0 && !format.ttlSupported()) {
      throw RawException.ttlNotEnabled();
    }
  }
}
