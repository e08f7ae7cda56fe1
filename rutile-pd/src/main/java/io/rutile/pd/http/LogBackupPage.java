package io.rutile.pd.http;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.codec.TimeStamp;
import io.rutile.meta.MetaKv;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.proto.backup.StreamBackupError;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The state of log backup tasks for the dashboard, from the keys that stores and BR keep in PD. It
 * never reads a task's definition, which holds credentials. Stateless.
 */
final class LogBackupPage {
  private static final String ROOT = "/tidb/br-stream/";
  private static final String INFO = ROOT + "info/";

  private LogBackupPage() {}

  static HttpResponse of(LeaderSession session, HttpRequest request) {
    MetaKv meta = session.meta();
    return HttpResponse.json(
        meta.prefix(INFO).stream()
            .map(info -> task(meta, info.getKey().toStringUtf8().substring(INFO.length())))
            .toList());
  }

  private static Map<String, Object> task(MetaKv meta, String name) {
    long checkpointMillis = TimeStamp.physicalMillis(checkpoint(meta, name));
    boolean paused = meta.get(ROOT + "pause/" + name) != null;
    List<Map<String, Object>> errors = new ArrayList<>();
    for (KeyValue pair : meta.prefix(ROOT + "last-error/" + name + "/")) {
      StreamBackupError error = parse(pair);
      if (paused || error.getHappenAt() > checkpointMillis) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("store_id", error.getStoreId());
        json.put("code", error.getErrorCode());
        json.put("message", error.getErrorMessage());
        errors.add(json);
      }
    }
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("name", name);
    json.put("paused", paused);
    json.put("checkpoint_millis", checkpointMillis);
    json.put("errors", errors);
    return json;
  }

  /** How far a restore can go: the global checkpoint as it was last written to external storage. */
  private static long checkpoint(MetaKv meta, String name) {
    byte[] global = meta.get(ROOT + "checkpoint/" + name + "/central_global");
    long stored =
        meta.prefix(ROOT + "storage-checkpoint/" + name + "/").stream()
            .mapToLong(pair -> MetaKv.number(pair.getValue().toByteArray()))
            .max()
            .orElse(0);
    return global == null ? 0 : Math.min(stored, MetaKv.number(global));
  }

  private static StreamBackupError parse(KeyValue pair) {
    try {
      return StreamBackupError.parseFrom(pair.getValue());
    } catch (InvalidProtocolBufferException e) {
      return StreamBackupError.newBuilder()
          .setHappenAt(Long.MAX_VALUE)
          .setErrorMessage(pair.getKey().toStringUtf8() + " is corrupt")
          .build();
    }
  }
}
