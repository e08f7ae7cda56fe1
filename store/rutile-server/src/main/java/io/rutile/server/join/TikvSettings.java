package io.rutile.server.join;

import io.rutile.base.config.ReadableDuration;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The configuration of a running TiKV, read from its status port. */
final class TikvSettings {
  private final JsonNode settings;

  private TikvSettings(JsonNode settings) {
    this.settings = settings;
  }

  /**
   * @param tls the client identity, or null without TLS
   * @throws IOException if the request fails
   */
  static TikvSettings read(String statusAddress, @Nullable TlsIdentity tls) throws IOException {
    return new TikvSettings(JsonHttpClient.read(statusAddress, "/config", tls));
  }

  /**
   * Returns this TiKV store's incompatibilities with a Rutile store, each as a phrase that follows
   * "store N" in a message.
   */
  List<String> incompatibilities(SharedSettings local) {
    List<String> incompatibilities = new ArrayList<>();
    String engine = text("/storage/engine", "raft-kv");
    if (!engine.equals("raft-kv")) {
      incompatibilities.add(
          "uses a separate engine for each region (storage.engine = " + engine + ")");
    }
    String encryption = text("/security/encryption/data-encryption-method", "plaintext");
    if (!encryption.equals("plaintext")) {
      incompatibilities.add(
          "encrypts its data (security.encryption.data-encryption-method = "
              + encryption
              + "), which this store would keep unencrypted");
    }
    int version = settings.at("/storage/api-version").asInt(1);
    int localVersion = local.api() == APIVersion.V2 ? 2 : 1;
    boolean ttl = settings.at("/storage/enable-ttl").asBoolean(false);
    if (version != localVersion || (version == 1 && ttl != (local.api() == APIVersion.V1TTL))) {
      incompatibilities.add(
          "uses a different API version (storage.api-version = "
              + version
              + ", enable-ttl = "
              + ttl
              + ")");
    }
    String method = text("/coprocessor/consistency-check-method", "mvcc");
    if (!method.equals(local.consistencyMethod())) {
      incompatibilities.add(
          "uses a different consistency check method (coprocessor.consistency-check-method = "
              + method
              + ") and would crash if asked to use this store's");
    }
    LeaderTiming timing = timing();
    if (!timing.isCompatibleWith(local.timing())) {
      incompatibilities.add(
          "has a leader lease of "
              + new ReadableDuration(timing.lease())
              + " and an election timeout of "
              + new ReadableDuration(timing.election())
              + ", which are incompatible with this store's "
              + new ReadableDuration(local.timing().lease())
              + " and "
              + new ReadableDuration(local.timing().election())
              + " (raftstore.raft-base-tick-interval, raft-election-timeout-ticks,"
              + " raft-store-max-leader-lease)");
    }
    return incompatibilities;
  }

  APIVersion api() {
    if (settings.at("/storage/api-version").asInt(1) == 2) {
      return APIVersion.V2;
    }
    return settings.at("/storage/enable-ttl").asBoolean(false) ? APIVersion.V1TTL : APIVersion.V1;
  }

  LeaderTiming timing() {
    Duration tick = duration("/raftstore/raft-base-tick-interval", "1s");
    long ticks = settings.at("/raftstore/raft-election-timeout-ticks").asLong(10);
    Duration lease = duration("/raftstore/raft-store-max-leader-lease", "9s");
    return new LeaderTiming(lease, tick.multipliedBy(ticks));
  }

  private Duration duration(String path, String fallback) {
    return ReadableDuration.parse(text(path, fallback)).duration();
  }

  private String text(String path, String fallback) {
    JsonNode value = settings.at(path);
    return value.isString() ? value.asString() : fallback;
  }
}
