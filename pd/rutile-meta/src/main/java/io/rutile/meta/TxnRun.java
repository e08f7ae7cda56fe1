package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.proto.etcdserverpb.Compare;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.DeleteRangeResponse;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.PutResponse;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RangeResponse;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.ResponseOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import io.rutile.proto.mvccpb.Event;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Applies one transaction. It evaluates all comparisons, including nested ones, against the prior
 * state, then validates the chosen operations, and only then writes, so a rejected transaction
 * changes nothing. Its writes share one revision, and its later reads see them.
 *
 * <p>Owned by: the apply thread.
 */
final class TxnRun {
  private static final long READ_BUDGET_BYTES = Share.REQUESTS.bytes();

  private final MvccState state;
  private final long revision;
  private final List<Event> events = new ArrayList<>();
  private final Map<TxnRequest, Boolean> comparisonResults = new IdentityHashMap<>();
  private long readBytes;
  private boolean readsSkipped;

  TxnRun(MvccState state, long revision) {
    this.state = state;
    this.revision = revision;
  }

  long revision() {
    return revision;
  }

  List<Event> events() {
    return events;
  }

  /** Throws if reads were skipped to limit the response. Call after the writes are published. */
  void requireCompleteResponse() {
    if (readsSkipped) {
      throw invalid(
          "the request was executed, but its response exceeds the limit; set a limit or request a"
              + " smaller range");
    }
  }

  TxnResponse execute(TxnRequest request) {
    evaluateComparisons(request);
    check(request);
    return run(request);
  }

  private void evaluateComparisons(TxnRequest request) {
    boolean succeeded = request.getCompareList().stream().allMatch(this::matches);
    comparisonResults.put(request, succeeded);
    for (RequestOp op : chosenBranch(request)) {
      if (op.hasRequestTxn()) {
        evaluateComparisons(op.getRequestTxn());
      }
    }
  }

  private List<RequestOp> chosenBranch(TxnRequest request) {
    return Boolean.TRUE.equals(comparisonResults.get(request))
        ? request.getSuccessList()
        : request.getFailureList();
  }

  private boolean matches(Compare compare) {
    List<KeyValue> pairs = new ArrayList<>();
    state.forEach(compare.getKey(), compare.getRangeEnd(), revision - 1, pairs::add);
    if (pairs.isEmpty()) {
      return compare.getTarget() != Compare.CompareTarget.VALUE
          && matches(compare, KeyValue.getDefaultInstance());
    }
    return pairs.stream().allMatch(pair -> matches(compare, pair));
  }

  private static boolean matches(Compare compare, KeyValue pair) {
    int order =
        switch (compare.getTarget()) {
          case VERSION -> Long.compare(pair.getVersion(), compare.getVersion());
          case CREATE -> Long.compare(pair.getCreateRevision(), compare.getCreateRevision());
          case MOD -> Long.compare(pair.getModRevision(), compare.getModRevision());
          case VALUE -> KeyRanges.ORDER.compare(pair.getValue(), compare.getValue());
          case LEASE -> Long.compare(pair.getLease(), compare.getLease());
          case UNRECOGNIZED -> throw invalid("etcdserver: unknown comparison target");
        };
    return switch (compare.getResult()) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case UNRECOGNIZED -> throw invalid("etcdserver: unknown comparison");
    };
  }

  private static MetaStoreException invalid(String message) {
    return new MetaStoreException(MetaStoreException.Kind.INVALID, message);
  }

  private void check(TxnRequest request) {
    for (RequestOp op : chosenBranch(request)) {
      switch (op.getRequestCase()) {
        case REQUEST_PUT -> checkPut(op.getRequestPut());
        case REQUEST_TXN -> check(op.getRequestTxn());
        case REQUEST_RANGE -> checkRange(op.getRequestRange());
        case REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> {}
      }
    }
  }

  private void checkRange(RangeRequest request) {
    if (request.getRevision() > 0) {
      state.range(request.toBuilder().setCountOnly(true).build());
    }
  }

  private void checkPut(PutRequest put) {
    boolean needsOld = put.getIgnoreValue() || put.getIgnoreLease();
    if (needsOld && state.get(put.getKey(), revision) == null) {
      throw new MetaStoreException(
          MetaStoreException.Kind.KEY_NOT_FOUND, "etcdserver: key not found");
    }
    if (put.getLease() != 0 && !put.getIgnoreLease() && !state.leases().exists(put.getLease())) {
      throw MvccState.leaseNotFound();
    }
  }

  private TxnResponse run(TxnRequest request) {
    TxnResponse.Builder response =
        TxnResponse.newBuilder()
            .setHeader(MvccState.header(revision))
            .setSucceeded(Boolean.TRUE.equals(comparisonResults.get(request)));
    for (RequestOp op : chosenBranch(request)) {
      response.addResponses(run(op));
    }
    return response.build();
  }

  private ResponseOp run(RequestOp op) {
    ResponseOp.Builder response = ResponseOp.newBuilder();
    switch (op.getRequestCase()) {
      case REQUEST_RANGE -> response.setResponseRange(read(op.getRequestRange()));
      case REQUEST_PUT -> response.setResponsePut(put(op.getRequestPut()));
      case REQUEST_DELETE_RANGE ->
          response.setResponseDeleteRange(deleteRange(op.getRequestDeleteRange()));
      case REQUEST_TXN -> response.setResponseTxn(run(op.getRequestTxn()));
      case REQUEST_NOT_SET -> {}
    }
    return response.build();
  }

  /**
   * Reads a range within the read budget. A transaction may repeat a large range many times, and it
   * must have the same effect on every member, so it cannot fail for lack of memory here. Once its
   * reads exceed the budget, later ones are skipped, and the caller gets an error instead of the
   * response.
   */
  private RangeResponse read(RangeRequest range) {
    long readRevision = range.getRevision() > 0 ? range.getRevision() : revision;
    if (readBytes > READ_BUDGET_BYTES) {
      readsSkipped = true;
      return RangeResponse.getDefaultInstance();
    }
    RangeResponse response = RangeReader.read(state, range, readRevision, revision);
    readBytes +=
        response.getSerializedSize()
            + (long) response.getKvsCount()
                * (KeyHistory.KEY_OVERHEAD_BYTES + KeyHistory.VERSION_OVERHEAD_BYTES);
    return response;
  }

  static KeyValue newVersion(PutRequest put, @Nullable KeyValue old, long revision) {
    return KeyValue.newBuilder()
        .setKey(put.getKey())
        .setValue(put.getIgnoreValue() && old != null ? old.getValue() : put.getValue())
        .setCreateRevision(old == null ? revision : old.getCreateRevision())
        .setModRevision(revision)
        .setVersion(old == null ? 1 : old.getVersion() + 1)
        .setLease(put.getIgnoreLease() && old != null ? old.getLease() : put.getLease())
        .build();
  }

  private PutResponse put(PutRequest put) {
    @Nullable KeyValue old = state.get(put.getKey(), revision);
    KeyValue pair =
        state.withStoredKey(KeyHistory.withChunkedBytes(newVersion(put, old, revision)));
    state.append(pair);
    if (pair.getLease() != 0) {
      state.leases().attach(pair.getKey(), pair.getLease());
    } else {
      state.leases().detach(put.getKey());
    }
    events.add(MvccState.event(pair, old));
    PutResponse.Builder response = PutResponse.newBuilder().setHeader(MvccState.header(revision));
    if (put.getPrevKv() && old != null) {
      response.setPrevKv(old);
    }
    return response.build();
  }

  private DeleteRangeResponse deleteRange(DeleteRangeRequest request) {
    List<KeyValue> deleted = delete(request.getKey(), request.getRangeEnd());
    DeleteRangeResponse.Builder response =
        DeleteRangeResponse.newBuilder()
            .setHeader(MvccState.header(revision))
            .setDeleted(deleted.size());
    if (request.getPrevKv()) {
      response.addAllPrevKvs(deleted);
    }
    return response.build();
  }

  /** Returns the deleted entries. */
  List<KeyValue> delete(ByteString key, ByteString rangeEnd) {
    List<KeyValue> deleted = new ArrayList<>();
    for (KeyHistory history : state.historiesIn(key, rangeEnd)) {
      KeyValue old = history.at(revision);
      if (old != null) {
        KeyValue deletion =
            KeyValue.newBuilder().setKey(old.getKey()).setModRevision(revision).build();
        state.append(history, deletion);
        state.leases().detach(old.getKey());
        events.add(MvccState.event(deletion, old));
        deleted.add(old);
      }
    }
    return deleted;
  }
}
