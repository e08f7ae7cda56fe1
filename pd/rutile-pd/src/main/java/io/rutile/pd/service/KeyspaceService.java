package io.rutile.pd.service;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.stub.StreamObserver;
import io.rutile.meta.MetaKv;
import io.rutile.meta.WatchSpec;
import io.rutile.meta.etcd.ScanLimiter;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.Stored;
import io.rutile.proto.keyspacepb.GetAllKeyspacesRequest;
import io.rutile.proto.keyspacepb.GetAllKeyspacesResponse;
import io.rutile.proto.keyspacepb.KeyspaceGrpc;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.keyspacepb.LoadKeyspaceByIDRequest;
import io.rutile.proto.keyspacepb.LoadKeyspaceRequest;
import io.rutile.proto.keyspacepb.LoadKeyspaceResponse;
import io.rutile.proto.keyspacepb.UpdateKeyspaceStateRequest;
import io.rutile.proto.keyspacepb.UpdateKeyspaceStateResponse;
import io.rutile.proto.keyspacepb.WatchKeyspacesRequest;
import io.rutile.proto.keyspacepb.WatchKeyspacesResponse;
import io.rutile.proto.mvccpb.Event;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.ResponseHeader;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The service {@code keyspacepb.Keyspace}. */
public final class KeyspaceService extends KeyspaceGrpc.KeyspaceImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(KeyspaceService.class);

  private final Gate gate;

  public KeyspaceService(Gate gate) {
    this.gate = gate;
  }

  private static ResponseHeader header(LeaderSession session) {
    return ResponseHeader.newBuilder().setClusterId(session.clusterId()).build();
  }

  @Override
  public void loadKeyspace(LoadKeyspaceRequest request, StreamObserver<LoadKeyspaceResponse> out) {
    load(out, request.getHeader(), session -> session.loadKeyspace(request.getName()));
  }

  @Override
  public void loadKeyspaceByID(
      LoadKeyspaceByIDRequest request, StreamObserver<LoadKeyspaceResponse> out) {
    load(out, request.getHeader(), session -> session.keyspaces().load(request.getId()));
  }

  private void load(
      StreamObserver<LoadKeyspaceResponse> out,
      RequestHeader caller,
      Function<LeaderSession, KeyspaceMeta> call) {
    gate.handle(
        out,
        caller,
        session -> {
          session.cluster(); // Throws unless bootstrapped.
          return LoadKeyspaceResponse.newBuilder()
              .setHeader(header(session))
              .setKeyspace(call.apply(session))
              .build();
        },
        header -> LoadKeyspaceResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void getAllKeyspaces(
      GetAllKeyspacesRequest request, StreamObserver<GetAllKeyspacesResponse> out) {
    ScanLimiter.run(() ->
        gate.handle(
            out,
            request.getHeader(),
            session -> {
              session.cluster(); // Throws unless bootstrapped.
              return GetAllKeyspacesResponse.newBuilder()
                  .setHeader(header(session))
                  .setUnknownFields(
                      Stored.repeated(
                          GetAllKeyspacesResponse.KEYSPACES_FIELD_NUMBER,
                          session.keyspaces().encoded(request.getStartId(), request.getLimit())))
                  .build();
            },
            header -> GetAllKeyspacesResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void updateKeyspaceState(
      UpdateKeyspaceStateRequest request, StreamObserver<UpdateKeyspaceStateResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> {
          session.cluster(); // Throws unless bootstrapped.
          return UpdateKeyspaceStateResponse.newBuilder()
              .setHeader(header(session))
              .setKeyspace(session.keyspaces().changeState(request.getId(), request.getState()))
              .build();
        },
        header -> UpdateKeyspaceStateResponse.newBuilder().setHeader(header).build());
  }

  /** Sends all keyspaces, and then changes until the client disconnects. */
  @Override
  public void watchKeyspaces(
      WatchKeyspacesRequest request, StreamObserver<WatchKeyspacesResponse> observer) {
    ScanLimiter.run(() -> startWatch(request, observer));
  }

  private void startWatch(
      WatchKeyspacesRequest request, StreamObserver<WatchKeyspacesResponse> observer) {
    try {
      LeaderSession session = gate.session(request.getHeader());
      session.cluster(); // Throws unless bootstrapped.
      long revision = session.meta().store().revision();
      WatchKeyspacesResponse all =
          WatchKeyspacesResponse.newBuilder()
              .setHeader(header(session))
              .setUnknownFields(
                  Stored.repeated(
                      WatchKeyspacesResponse.KEYSPACES_FIELD_NUMBER,
                      session.keyspaces().encoded(0, 0)))
              .build();
      WatchSpec spec =
          WatchSpec.prefix(MetaKv.key(session.paths().keyspaceMetaPrefix()), revision + 1);
      WatchCall.start(
          session.meta().store(), spec, observer, new Responses(header(session)), List.of(all));
    } catch (RuntimeException e) {
      observer.onError(Gate.status(e));
    }
  }

  private record Responses(ResponseHeader header)
      implements WatchCall.Encoder<WatchKeyspacesResponse> {
    @Override
    public WatchKeyspacesResponse onEvents(long revision, List<Event> events) {
      WatchKeyspacesResponse.Builder response =
          WatchKeyspacesResponse.newBuilder().setHeader(header);
      for (Event event : events) {
        try {
          response.addKeyspaces(KeyspaceMeta.parseFrom(event.getKv().getValue()));
        } catch (InvalidProtocolBufferException e) {
          LOG.atError()
              .addKeyValue("key", event.getKv().getKey().toStringUtf8())
              .log("keyspace record is corrupt");
        }
      }
      return response.build();
    }

    /**
     * Returns an empty response, because the protocol cannot report a compaction. The stream then
     * ends.
     */
    @Override
    public WatchKeyspacesResponse onCompacted(long compactRevision) {
      return WatchKeyspacesResponse.newBuilder().setHeader(header).build();
    }
  }
}
