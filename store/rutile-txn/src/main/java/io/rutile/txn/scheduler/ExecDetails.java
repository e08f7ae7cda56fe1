package io.rutile.txn.scheduler;

import com.google.protobuf.Message;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksResponse;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.proto.kvrpcpb.FlushResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticRollbackResponse;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.ResolveLockResponse;
import io.rutile.proto.kvrpcpb.TxnHeartBeatResponse;

/** Attaches execution details to the response of a write. */
final class ExecDetails {
  private ExecDetails() {}

  /** Returns the response with the details, or unchanged if it has no field for them. */
  @SuppressWarnings("unchecked") // Each branch returns the same message type that it received.
  static <R extends Message> R attach(R response, ExecDetailsV2 details) {
    return (R)
        switch ((Message) response) {
          case PrewriteResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          case CommitResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          case PessimisticLockResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          case PessimisticRollbackResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          case BatchRollbackResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          case TxnHeartBeatResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          case CheckTxnStatusResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          case CheckSecondaryLocksResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          case ResolveLockResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          case FlushResponse r -> r.toBuilder().setExecDetailsV2(details).build();
          default -> response;
        };
  }
}
