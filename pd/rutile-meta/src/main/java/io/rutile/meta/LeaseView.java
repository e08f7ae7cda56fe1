package io.rutile.meta;

import com.google.protobuf.ByteString;
import java.util.List;

/** A read-only view of the lease table. Thread-safe. */
public interface LeaseView {
  /** Returns the IDs of all leases, in ascending order. */
  List<Long> ids();

  /** Returns the TTL that the lease was granted with, or 0 for an unknown lease. */
  long grantedTtlSeconds(long leaseId);

  /** Returns the seconds until this member's deadline for the lease, or -1 for an unknown lease. */
  long remainingSeconds(long leaseId);

  /** Keys attached to the lease, in key order. */
  List<ByteString> keys(long leaseId);
}
