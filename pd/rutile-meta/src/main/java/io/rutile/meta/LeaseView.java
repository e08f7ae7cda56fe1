package io.rutile.meta;

import com.google.protobuf.ByteString;
import java.util.List;

/** A read-only view of the lease table. Thread-safe. */
public interface LeaseView {
  /** In ascending order. */
  List<Long> ids();

  boolean exists(long leaseId);

  /** Returns 0 for an unknown lease. */
  long grantedTtlSeconds(long leaseId);

  /** By this member's deadline. Returns -1 for an unknown lease. */
  long remainingSeconds(long leaseId);

  /** Keys attached to the lease, in key order. */
  List<ByteString> keys(long leaseId);
}
