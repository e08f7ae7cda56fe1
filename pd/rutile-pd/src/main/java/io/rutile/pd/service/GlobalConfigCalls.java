package io.rutile.pd.service;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.meta.MetaKv;
import io.rutile.meta.WatchSpec;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.resource.ControllerSettings;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.Event;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.pdpb.Error;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.EventType;
import io.rutile.proto.pdpb.GlobalConfigItem;
import io.rutile.proto.pdpb.LoadGlobalConfigRequest;
import io.rutile.proto.pdpb.LoadGlobalConfigResponse;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.pdpb.StoreGlobalConfigRequest;
import io.rutile.proto.pdpb.StoreGlobalConfigResponse;
import io.rutile.proto.pdpb.WatchGlobalConfigRequest;
import io.rutile.proto.pdpb.WatchGlobalConfigResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The global config RPCs, which store shared client settings under one path. A load by name labels
 * each item with the requested name; a load of all items, or a watch, labels it with its full key.
 */
final class GlobalConfigCalls {
  private static final String ROOT = "/global/config/";

  private GlobalConfigCalls() {}

  private static String path(String requested) {
    if (requested.isEmpty() || ROOT.equals(requested + "/")) {
      return ROOT;
    }
    if (requested.startsWith(ROOT)) {
      return requested;
    }
    throw Status.INVALID_ARGUMENT
        .withDescription("global config path \"" + requested + "\" is not allowed")
        .asRuntimeException();
  }

  private static String key(String path, String name) {
    String folder = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    return name.isEmpty() ? folder : folder + "/" + name;
  }

  static StoreGlobalConfigResponse store(Gate gate, StoreGlobalConfigRequest request) {
    LeaderSession session = gate.leader();
    String folder = path(request.getConfigPath());
    RequestLimits.checkExpanded(
        (long) request.getConfigPathBytes().size() * request.getChangesCount()
            + request.getSerializedSize());
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (GlobalConfigItem item : request.getChangesList()) {
      String path = key(folder, item.getName());
      byte[] value =
          item.getValue().isEmpty()
              ? item.getPayload().toByteArray()
              : item.getValue().getBytes(StandardCharsets.UTF_8);
      txn.addSuccess(
          item.getKind() == EventType.DELETE ? MetaKv.deleteOp(path) : MetaKv.putOp(path, value));
    }
    session.meta().commit(txn.build());
    return StoreGlobalConfigResponse.getDefaultInstance();
  }

  static LoadGlobalConfigResponse load(LeaderSession session, LoadGlobalConfigRequest request) {
    LoadGlobalConfigResponse.Builder response =
        LoadGlobalConfigResponse.newBuilder().setRevision(session.meta().store().revision());
    String requested = request.getConfigPath();
    if (request.getNamesCount() == 0) {
      String prefix = requested.equals(ControllerSettings.KEY) ? requested : path(requested);
      for (KeyValue pair : session.meta().scanPrefix(prefix)) {
        response.addItems(item(pair.getValue(), pair.getKey()));
      }
      return response.build();
    }
    RequestLimits.checkBatch("names", request.getNamesCount());
    long bytes = 0;
    for (String name : request.getNamesList()) {
      KeyValue pair = session.meta().getEntry(key(path(requested), name));
      bytes += pair == null ? 0 : pair.getValue().size();
      RequestLimits.checkExpanded(bytes);
      response.addItems(pair == null ? missing(name) : item(pair.getValue(), MetaKv.key(name)));
    }
    return response.build();
  }

  private static GlobalConfigItem item(ByteString value, ByteString name) {
    return GlobalConfigItem.newBuilder()
        .setNameBytes(name.isValidUtf8() ? name : MetaKv.key(name.toStringUtf8()))
        .setValueBytes(value.isValidUtf8() ? value : ByteString.EMPTY)
        .setPayload(value)
        .setKind(EventType.PUT)
        .build();
  }

  private static GlobalConfigItem missing(String name) {
    return GlobalConfigItem.newBuilder()
        .setName(name)
        .setError(
            Error.newBuilder()
                .setType(ErrorType.GLOBAL_CONFIG_NOT_FOUND)
                .setMessage("key " + name + " not found"))
        .build();
  }

  /** Streams changes until the client disconnects. */
  static void watch(
      LeaderSession session,
      WatchGlobalConfigRequest request,
      StreamObserver<WatchGlobalConfigResponse> observer) {
    WatchSpec spec =
        WatchSpec.prefix(MetaKv.key(path(request.getConfigPath())), request.getRevision());
    WatchCall.start(session.meta().store(), spec, observer, new Responses(session));
  }

  private record Responses(LeaderSession session)
      implements WatchCall.Encoder<WatchGlobalConfigResponse> {
    @Override
    public WatchGlobalConfigResponse onEvents(long revision, List<Event> events) {
      WatchGlobalConfigResponse.Builder response =
          WatchGlobalConfigResponse.newBuilder().setHeader(header()).setRevision(revision);
      for (Event event : events) {
        GlobalConfigItem item = item(event.getKv().getValue(), event.getKv().getKey());
        response.addChanges(
            event.getType() == Event.EventType.PUT
                ? item
                : item.toBuilder().setKind(EventType.DELETE).build());
      }
      return response.build();
    }

    private ResponseHeader header() {
      return ResponseHeader.newBuilder().setClusterId(session.clusterId()).build();
    }

    @Override
    public WatchGlobalConfigResponse onCompacted(long compactRevision) {
      return WatchGlobalConfigResponse.newBuilder()
          .setHeader(
              Gate.error(
                  session.clusterId(),
                  ErrorType.DATA_COMPACTED,
                  "required watch revision: is smaller than current compact revision "
                      + compactRevision))
          .setRevision(compactRevision)
          .build();
    }
  }
}
