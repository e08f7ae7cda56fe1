package io.rutile.pd.service;

import io.grpc.stub.StreamObserver;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStore;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.WatchSpec;
import io.rutile.meta.etcd.ScanLimiter;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.proto.etcdserverpb.DeleteRangeResponse;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RangeResponse;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import io.rutile.proto.metastoragepb.DeleteRequest;
import io.rutile.proto.metastoragepb.DeleteResponse;
import io.rutile.proto.metastoragepb.Error;
import io.rutile.proto.metastoragepb.ErrorType;
import io.rutile.proto.metastoragepb.Event;
import io.rutile.proto.metastoragepb.GetRequest;
import io.rutile.proto.metastoragepb.GetResponse;
import io.rutile.proto.metastoragepb.KeyValue;
import io.rutile.proto.metastoragepb.MetaStorageGrpc;
import io.rutile.proto.metastoragepb.PutRequest;
import io.rutile.proto.metastoragepb.PutResponse;
import io.rutile.proto.metastoragepb.ResponseHeader;
import io.rutile.proto.metastoragepb.WatchRequest;
import io.rutile.proto.metastoragepb.WatchResponse;
import java.util.List;
import java.util.function.Function;

/**
 * The service {@code meta_storagepb.MetaStorage}: a revisioned key-value API over PD's store, which
 * resource control uses for its settings. Only the leader serves it. The cluster ID is not checked,
 * because PD's own client sends no header. A read or watch of a compacted revision gets an error in
 * the response header.
 */
public final class MetaStorageService extends MetaStorageGrpc.MetaStorageImplBase {
  private final Gate gate;

  public MetaStorageService(Gate gate) {
    this.gate = gate;
  }

  private static ResponseHeader header(LeaderSession session, long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(session.clusterId())
        .setRevision(revision)
        .build();
  }

  private static ResponseHeader onCompacted(LeaderSession session, String message) {
    return ResponseHeader.newBuilder()
        .setClusterId(session.clusterId())
        .setRevision(session.meta().store().revision())
        .setError(Error.newBuilder().setType(ErrorType.DATA_COMPACTED).setMessage(message))
        .build();
  }

  private static KeyValue pair(io.rutile.proto.mvccpb.KeyValue pair) {
    return KeyValue.newBuilder()
        .setKey(pair.getKey())
        .setCreateRevision(pair.getCreateRevision())
        .setModRevision(pair.getModRevision())
        .setVersion(pair.getVersion())
        .setValue(pair.getValue())
        .setLease(pair.getLease())
        .build();
  }

  private static List<KeyValue> pairs(List<io.rutile.proto.mvccpb.KeyValue> found) {
    return found.stream().map(MetaStorageService::pair).toList();
  }

  private <R> void handle(
      StreamObserver<R> out,
      Function<LeaderSession, R> call,
      Function<ResponseHeader, R> errorResponse) {
    Gate.reply(
        out,
        () -> {
          LeaderSession session = gate.leader();
          try {
            return call.apply(session);
          } catch (MetaStoreException e) {
            if (e.kind() == MetaStoreException.Kind.COMPACTED) {
              return errorResponse.apply(onCompacted(session, String.valueOf(e.getMessage())));
            }
            throw e;
          }
        });
  }

  @Override
  public void get(GetRequest request, StreamObserver<GetResponse> out) {
    try {
      MetaKv.awaitBarrier(gate.leader().meta().store());
    } catch (RuntimeException e) {
      out.onError(Gate.status(e));
      return;
    }
    ScanLimiter.runLimitedIf(!request.getRangeEnd().isEmpty(), () -> read(request, out));
  }

  private void read(GetRequest request, StreamObserver<GetResponse> out) {
    handle(
        out,
        session -> {
          MetaStore store = session.meta().store();
          RangeResponse read =
              store.range(
                  RangeRequest.newBuilder()
                      .setKey(request.getKey())
                      .setRangeEnd(request.getRangeEnd())
                      .setLimit(request.getLimit())
                      .setRevision(request.getRevision())
                      .build());
          return GetResponse.newBuilder()
              .setHeader(header(session, read.getHeader().getRevision()))
              .addAllKvs(pairs(read.getKvsList()))
              .setMore(read.getMore())
              .setCount(read.getCount())
              .build();
        },
        header -> GetResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> out) {
    handle(
        out,
        session -> {
          RequestOp.Builder op = RequestOp.newBuilder();
          op.getRequestPutBuilder()
              .setKey(request.getKey())
              .setValue(request.getValue())
              .setLease(request.getLease())
              .setPrevKv(request.getPrevKv());
          TxnResponse txnResponse = commit(session, op);
          PutResponse.Builder response =
              PutResponse.newBuilder()
                  .setHeader(header(session, txnResponse.getHeader().getRevision()));
          if (txnResponse.getResponses(0).getResponsePut().hasPrevKv()) {
            response.setPrevKv(pair(txnResponse.getResponses(0).getResponsePut().getPrevKv()));
          }
          return response.build();
        },
        header -> PutResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void delete(DeleteRequest request, StreamObserver<DeleteResponse> out) {
    handle(
        out,
        session -> {
          RequestOp.Builder op = RequestOp.newBuilder();
          op.getRequestDeleteRangeBuilder()
              .setKey(request.getKey())
              .setRangeEnd(request.getRangeEnd())
              .setPrevKv(request.getPrevKv());
          TxnResponse txnResponse = commit(session, op);
          DeleteRangeResponse deleted = txnResponse.getResponses(0).getResponseDeleteRange();
          return DeleteResponse.newBuilder()
              .setHeader(header(session, txnResponse.getHeader().getRevision()))
              .setDeleted(deleted.getDeleted())
              .addAllPrevKvs(pairs(deleted.getPrevKvsList()))
              .build();
        },
        header -> DeleteResponse.newBuilder().setHeader(header).build());
  }

  private TxnResponse commit(LeaderSession session, RequestOp.Builder op) {
    return session.meta().run(TxnRequest.newBuilder().addSuccess(op).build());
  }

  /** Streams changes until the client disconnects. */
  @Override
  public void watch(WatchRequest request, StreamObserver<WatchResponse> observer) {
    LeaderSession session;
    try {
      session = gate.leader();
    } catch (RuntimeException e) {
      observer.onError(Gate.status(e));
      return;
    }
    WatchSpec spec =
        new WatchSpec(
            request.getKey(),
            request.getRangeEnd(),
            request.getStartRevision(),
            request.getPrevKv());
    WatchCall.start(session.meta().store(), spec, observer, new Responses(session));
  }

  private record Responses(LeaderSession session) implements WatchCall.Encoder<WatchResponse> {
    @Override
    public WatchResponse onEvents(long revision, List<io.rutile.proto.mvccpb.Event> events) {
      WatchResponse.Builder response =
          WatchResponse.newBuilder().setHeader(header(session, revision));
      for (io.rutile.proto.mvccpb.Event event : events) {
        Event.Builder converted =
            Event.newBuilder()
                .setType(
                    event.getType() == io.rutile.proto.mvccpb.Event.EventType.PUT
                        ? Event.EventType.PUT
                        : Event.EventType.DELETE)
                .setKv(pair(event.getKv()));
        if (event.hasPrevKv()) {
          converted.setPrevKv(pair(event.getPrevKv()));
        }
        response.addEvents(converted);
      }
      return response.build();
    }

    @Override
    public WatchResponse onCompacted(long compactRevision) {
      return WatchResponse.newBuilder()
          .setHeader(
              MetaStorageService.onCompacted(
                  session, "etcdserver: mvcc: required revision has been compacted"))
          .setCompactRevision(compactRevision)
          .build();
    }
  }
}
