package io.rutile.meta;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import java.nio.file.Path;

/** A failed operation on PD's store. */
public final class MetaStoreException extends RutileException {
  public enum Kind {
    /** This member is not the leader: nothing was written. */
    NOT_LEADER("PD:etcd:ErrEtcdNotLeader", ErrorCategory.RETRY_ELSEWHERE),
    /** The outcome is not known: the write may or may not take effect. */
    UNKNOWN_OUTCOME("PD:etcd:ErrEtcdTimeout", ErrorCategory.RETRY_LATER),
    /** Another membership change or a leader transfer is in progress: nothing was written. */
    BUSY("PD:member:ErrEtcdMember", ErrorCategory.RETRY_LATER),
    /** Too many writes are waiting to commit: nothing was written. */
    TOO_MANY_REQUESTS("PD:etcd:ErrEtcdTooManyRequests", ErrorCategory.RETRY_LATER),
    /** The write would exceed the {@link SpaceQuota}: nothing was written. */
    NO_SPACE("PD:etcd:ErrEtcdNoSpace", ErrorCategory.CALLER),
    COMPACTED("PD:etcd:ErrEtcdCompacted", ErrorCategory.CALLER),
    FUTURE_REVISION("PD:etcd:ErrEtcdFutureRev", ErrorCategory.CALLER),
    LEASE_NOT_FOUND("PD:etcd:ErrEtcdLeaseNotFound", ErrorCategory.CALLER),
    LEASE_EXISTS("PD:etcd:ErrEtcdLeaseExists", ErrorCategory.CALLER),
    INVALID("PD:etcd:ErrEtcdInvalid", ErrorCategory.CALLER),
    KEY_NOT_FOUND("PD:etcd:ErrEtcdKeyNotFound", ErrorCategory.CALLER),
    MEMBER("PD:member:ErrEtcdMember", ErrorCategory.CALLER),
    /** This member was removed from the cluster. */
    REMOVED("PD:member:ErrEtcdMember", ErrorCategory.CALLER),
    CLOSED("PD:server:ErrServerNotStarted", ErrorCategory.RETRY_ELSEWHERE);

    private final String code;
    private final ErrorCategory category;

    Kind(String code, ErrorCategory category) {
      this.code = code;
      this.category = category;
    }
  }

  private final Kind kind;

  public MetaStoreException(Kind kind, String message) {
    super(kind.code, kind.category, message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }

  static MetaStoreException removed() {
    return new MetaStoreException(
        Kind.REMOVED,
        "this member was removed from the cluster: it can join again with an empty data directory");
  }

  static MetaStoreException notLeader() {
    return new MetaStoreException(Kind.NOT_LEADER, "etcdserver: not leader");
  }

  static MetaStoreException closed() {
    return new MetaStoreException(Kind.CLOSED, "etcdserver: server stopped");
  }

  /** Creates the error for an initial member that starts without the data of its earlier runs. */
  public static MetaStoreException dataLost(Path directory) {
    return new MetaStoreException(
        Kind.MEMBER,
        "the PD member in "
            + directory
            + " is missing all its files, but has run before: mount or restore them. If they are"
            + " lost, delete the member and start it with an empty directory and --join");
  }
}
