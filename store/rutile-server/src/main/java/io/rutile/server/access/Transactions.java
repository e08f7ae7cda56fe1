package io.rutile.server.access;

import com.google.protobuf.ByteString;

/** The transaction layer operations that access control uses. Thread-safe and non-blocking. */
public interface Transactions {
  /** The physical time that PD's TSO should have reached by now; 0 if it is not known yet. */
  long tsoMillis();

  /**
   * Starts resolving a transaction with the store's own privileges, but only if its TTL has
   * expired. The caller need not check that.
   */
  void resolve(ByteString primary, long startTs);
}
