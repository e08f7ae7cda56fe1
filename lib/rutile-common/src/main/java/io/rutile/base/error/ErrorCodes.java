package io.rutile.base.error;

/** Error codes. Where TiKV has the same error, the code is TiKV's, which operators already know. */
public final class ErrorCodes {
  public static final String CODEC_IO = "KV:Codec:Io";
  public static final String CODEC_BAD_PADDING = "KV:Codec:BadPadding";
  public static final String CODEC_KEY_LENGTH = "KV:Codec:KeyLength";

  public static final String COPROCESSOR_EVAL = "KV:Coprocessor:Eval";

  public static final String ENGINE_ENGINE = "KV:Engine:Engine";
  public static final String ENGINE_DATA_LOSS = "KV:Engine:DataLoss";

  public static final String PD_IO = "KV:Pd:Io";

  /** Misspelled as in TiKV. */
  public static final String PD_CLUSTER_BOOTSTRAPPED = "KV:Pd:ClusterBootstraped";

  /** Misspelled as in TiKV. */
  public static final String PD_CLUSTER_NOT_BOOTSTRAPPED = "KV:Pd:ClusterNotBootstraped";

  /** Misspelled as in TiKV. */
  public static final String PD_INCOMPATIBLE = "KV:Pd:Imcompatible";

  public static final String PD_GRPC = "KV:Pd:Grpc";
  public static final String PD_REGION_NOT_FOUND = "KV:Pd:RegionNotFound";
  public static final String PD_STORE_TOMBSTONE = "KV:Pd:StoreTombstone";
  public static final String PD_GLOBAL_CONFIG_NOT_FOUND = "KV:Pd:GlobalConfigNotFound";
  public static final String PD_DATA_COMPACTED = "KV:Pd:DataCompacted";
  public static final String PD_UNKNOWN = "KV:Pd:Unknown";

  public static final String RAFT_STORE = "KV:Raft:Store";
  public static final String RAFT_PROPOSAL_DROPPED = "KV:Raft:ProposalDropped";
  public static final String RAFT_CONFIG_INVALID = "KV:Raft:ConfigInvalid";
  public static final String RAFT_REQUEST_SNAPSHOT_DROPPED = "KV:Raft:RequestSnapshotDropped";
  public static final String RAFT_CONF_CHANGE = "KV:Raft:ConfChangeError";

  public static final String RAFTSTORE_STALE_COMMAND = "KV:Raftstore:StaleCommand";
  public static final String RAFTSTORE_PROTOBUF = "KV:Raftstore:Protobuf";
  public static final String RAFTSTORE_UNKNOWN = "KV:Raftstore:Unknown";

  /** Server startup and configuration errors, which have no counterpart in the Raft layers. */
  public static final String SERVER_CONFIG = "KV:Server:Config";

  public static final String SERVER_ADDRESS_IN_USE = "KV:Server:AddressInUse";
  public static final String SERVER_TLS = "KV:Server:Tls";
  public static final String SERVER_IO = "KV:Server:Io";
  public static final String SERVER_PERMISSION_DENIED = "KV:Server:PermissionDenied";

  public static final String STORAGE_CLOSED = "KV:Storage:Closed";
  public static final String STORAGE_KEY_TOO_LARGE = "KV:Storage:KeyTooLarge";
  public static final String STORAGE_INVALID_TXN_TSO = "KV:Storage:InvalidTxnTso";
  public static final String STORAGE_BAD_FORMAT_LOCK = "KV:Storage:BadFormatLock";
  public static final String STORAGE_BAD_FORMAT_WRITE = "KV:Storage:BadFormatWrite";
  public static final String STORAGE_KEY_IS_LOCKED = "KV:Storage:KeyIsLocked";
  public static final String STORAGE_MAX_TIMESTAMP_NOT_SYNCED = "KV:Storage:MaxTimestampNotSynced";
  public static final String STORAGE_API_VERSION_NOT_MATCHED = "KV:Storage:ApiVersionNotMatched";
  public static final String STORAGE_INVALID_KEY_MODE = "KV:Storage:InvalidKeyMode";
  public static final String STORAGE_COMMITTED = "KV:Storage:Committed";
  public static final String STORAGE_PESSIMISTIC_LOCK_ROLLED_BACK =
      "KV:Storage:PessimisticLockRolledBack";
  public static final String STORAGE_TXN_LOCK_NOT_FOUND = "KV:Storage:TxnLockNotFound";
  public static final String STORAGE_TXN_NOT_FOUND = "KV:Storage:TxnNotFound";
  public static final String STORAGE_LOCK_TYPE_NOT_MATCH = "KV:Storage:LockTypeNotMatch";
  public static final String STORAGE_WRITE_CONFLICT = "KV:Storage:WriteConflict";
  public static final String STORAGE_DEADLOCK = "KV:Storage:Deadlock";
  public static final String STORAGE_ALREADY_EXIST = "KV:Storage:AlreadyExist";
  public static final String STORAGE_DEFAULT_NOT_FOUND = "KV:Storage:DefaultNotFound";
  public static final String STORAGE_COMMIT_TS_EXPIRED = "KV:Storage:CommitTsExpired";
  public static final String STORAGE_PESSIMISTIC_LOCK_NOT_FOUND =
      "KV:Storage:PessimisticLockNotFound";
  public static final String STORAGE_ASSERTION_FAILED = "KV:Storage:AssertionFailed";
  public static final String STORAGE_PRIMARY_MISMATCH = "KV:Storage:PrimaryMismatch";
  public static final String STORAGE_UNKNOWN = "KV:Storage:Unknown";

  private ErrorCodes() {}
}
