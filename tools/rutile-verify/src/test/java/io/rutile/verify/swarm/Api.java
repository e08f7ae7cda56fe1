package io.rutile.verify.swarm;

import com.google.protobuf.ByteString;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Route;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.Map;
import java.util.stream.Collectors;

/** The stores' API version, with its configuration and key encoding. */
enum Api {
  V1(APIVersion.V1, Map.of()),
  /** Serves no transactions. */
  V1TTL(APIVersion.V1TTL, Map.of("storage.enable-ttl", "true")),
  /** Clients use the default keyspace. */
  V2(APIVersion.V2, Map.of("storage.api-version", "2", "storage.enable-ttl", "true"));

  final APIVersion version;

  @SuppressWarnings("ImmutableEnumChecker") // Map.of is immutable.
  final Map<String, String> settings;

  Api(APIVersion version, Map<String, String> settings) {
    this.version = version;
    this.settings = settings;
  }

  String config() {
    return settings.entrySet().stream()
        .map(setting -> setting.getKey() + " = " + setting.getValue() + "\n")
        .collect(Collectors.joining());
  }

  ClientOptions clientOptions() {
    return this == V2 ? ClientOptions.DEFAULT.withKeyspace("DEFAULT") : ClientOptions.DEFAULT;
  }

  Keyspace keyspace(boolean raw) {
    if (this == V2) {
      return raw ? Keyspace.rawV2(0) : Keyspace.txnV2(0);
    }
    return raw ? Keyspace.RAW_V1 : Keyspace.TXN_V1;
  }

  /** A client's key as it appears in an RPC. */
  ByteString requestKey(boolean raw, Bytes key) {
    return ByteString.copyFrom(keyspace(raw).toRequestKey(key.toByteArray()));
  }

  /** A client's key in the form that can be compared with region bounds. */
  byte[] regionKey(boolean raw, Bytes key) {
    return keyspace(raw).toRegionKey(requestKey(raw, key).toByteArray());
  }

  Context context(Region region, Peer peer) {
    return Route.contextOf(region, peer).toBuilder()
        .setApiVersion(keyspace(false).apiVersion())
        .build();
  }
}
