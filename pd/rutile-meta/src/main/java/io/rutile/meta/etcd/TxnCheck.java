package io.rutile.meta.etcd;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.rutile.meta.KeyRanges;
import io.rutile.proto.etcdserverpb.Compare;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Applies etcd's static validation of requests. */
final class TxnCheck {
  /** The limit for each list in a transaction; etcd's default. */
  private static final int MAX_OPERATIONS = 128;

  private TxnCheck() {}

  static void check(RangeRequest request) {
    requireKey(request.getKey());
    boolean unknown =
        request.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
            || request.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED;
    if (unknown) {
      throw EtcdNode.invalidArgument("invalid sort option");
    }
  }

  static void check(PutRequest request) {
    requireKey(request.getKey());
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      throw EtcdNode.invalidArgument("value is provided");
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      throw EtcdNode.invalidArgument("lease is provided");
    }
  }

  static void check(DeleteRangeRequest request) {
    requireKey(request.getKey());
  }

  private static void requireKey(ByteString key) {
    if (key.isEmpty()) {
      throw EtcdNode.invalidArgument("key is not provided");
    }
  }

  static void check(TxnRequest request) {
    checkOperations(request);
    Writes.of(request.getSuccessList());
    Writes.of(request.getFailureList());
  }

  private static void checkOperations(TxnRequest request) {
    if (request.getCompareCount() > MAX_OPERATIONS
        || request.getSuccessCount() > MAX_OPERATIONS
        || request.getFailureCount() > MAX_OPERATIONS) {
      throw EtcdNode.invalidArgument("too many operations in txn request");
    }
    for (Compare compare : request.getCompareList()) {
      requireKey(compare.getKey());
    }
    request.getSuccessList().forEach(TxnCheck::checkOperation);
    request.getFailureList().forEach(TxnCheck::checkOperation);
  }

  private static void checkOperation(RequestOp op) {
    switch (op.getRequestCase()) {
      case REQUEST_RANGE -> check(op.getRequestRange());
      case REQUEST_PUT -> check(op.getRequestPut());
      case REQUEST_DELETE_RANGE -> check(op.getRequestDeleteRange());
      case REQUEST_TXN -> checkOperations(op.getRequestTxn());
      case REQUEST_NOT_SET -> throw EtcdNode.invalidArgument("key not found");
    }
  }

  /** The writes of one operation list. No key may be put twice, or both put and deleted. */
  private static final class Writes {
    private final Set<ByteString> puts = new HashSet<>();
    private final List<DeleteRangeRequest> deletions = new ArrayList<>();

    static Writes of(List<RequestOp> operations) {
      Writes writes = new Writes();
      for (RequestOp op : operations) {
        if (op.hasRequestDeleteRange()) {
          writes.deletions.add(op.getRequestDeleteRange());
        }
      }
      for (RequestOp op : operations) {
        if (op.hasRequestTxn()) {
          writes.addNested(op.getRequestTxn());
        }
      }
      for (RequestOp op : operations) {
        if (op.hasRequestPut()) {
          writes.put(op.getRequestPut().getKey());
        }
      }
      return writes;
    }

    /** Adds a nested transaction's writes. Only one branch runs, so both may put the same key. */
    private void addNested(TxnRequest nested) {
      Writes success = of(nested.getSuccessList());
      Writes failure = of(nested.getFailureList());
      Set<ByteString> nestedPuts = new HashSet<>(success.puts);
      nestedPuts.addAll(failure.puts);
      nestedPuts.forEach(this::put);
      deletions.addAll(success.deletions);
      deletions.addAll(failure.deletions);
    }

    private void put(ByteString key) {
      boolean deleted =
          deletions.stream()
              .anyMatch(range -> KeyRanges.contains(range.getKey(), range.getRangeEnd(), key));
      if (deleted || !puts.add(key)) {
        throw duplicate();
      }
    }

    private static StatusRuntimeException duplicate() {
      return EtcdNode.invalidArgument("duplicate key given in txn request");
    }
  }
}
