package io.rutile.pd.restore;

import com.google.protobuf.ByteString;
import io.rutile.base.release.StoreProgram;
import io.rutile.base.text.Causes;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreState;
import io.rutile.rpc.channel.HostPort;
import io.rutile.rpc.metadata.MetadataCopy;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the stores' copies of PD's metadata from their status ports, in parallel. Blocks.
 *
 * @param tls the client identity, or null for plaintext
 */
public record StoreCopies(@Nullable TlsIdentity tls, Duration timeout) {
  /** The copies fetched, and the error for each address that returned none. */
  public record FetchResult(List<MetadataCopy> copies, Map<String, String> failures) {}

  /** The status addresses of the stores that can have a copy. */
  public static List<String> addresses(Collection<Store> stores) {
    return stores.stream()
        .filter(store -> store.getState() != StoreState.Tombstone)
        .filter(store -> StoreProgram.of(store.getGitHash(), "") == StoreProgram.RUTILE)
        .map(Store::getStatusAddress)
        .filter(address -> !address.isEmpty())
        .toList();
  }

  public FetchResult fetch(Collection<String> addresses) {
    List<MetadataCopy> copies = new ArrayList<>();
    Map<String, String> failures = new TreeMap<>();
    if (addresses.isEmpty()) {
      return new FetchResult(copies, failures);
    }
    HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    if (tls != null) {
      builder.sslContext(tls.httpClientContext());
    }
    HttpClient client = builder.build();
    try {
      Map<String, CompletableFuture<HttpResponse<byte[]>>> replies = new LinkedHashMap<>();
      addresses.forEach(address -> replies.put(address, send(client, address)));
      replies.forEach((address, reply) -> {
        try {
          MetadataCopy copy = parse(reply.join());
          copies.add(copies.isEmpty() ? copy : deduplicate(copy, copies.getLast()));
        } catch (IOException | CompletionException e) {
          failures.put(address, Causes.describe(e));
        }
      });
    } finally {
      client.shutdownNow();
    }
    return new FetchResult(copies, failures);
  }

  private CompletableFuture<HttpResponse<byte[]>> send(HttpClient client, String address) {
    String scheme = address.contains("://") ? "" : tls == null ? "http://" : "https://";
    try {
      HttpRequest request =
          HttpRequest.newBuilder(HostPort.httpUri(scheme + address + MetadataCopy.PATH)).build();
      return client
          .sendAsync(request, HttpResponse.BodyHandlers.ofByteArray())
          .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (IOException | IllegalArgumentException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Returns {@code copy} with its key-value pairs shared with {@code other} where they are equal.
   * The copies are nearly identical, and those of many stores would otherwise fill the heap.
   */
  private static MetadataCopy deduplicate(MetadataCopy copy, MetadataCopy other) {
    Map<String, ByteString> pairs = new HashMap<>(other.pairs());
    pairs.entrySet().removeIf(pair -> !pair.getValue().equals(copy.pairs().get(pair.getKey())));
    copy.pairs().forEach(pairs::putIfAbsent);
    return new MetadataCopy(
        copy.clusterId(), copy.storeId(), copy.seen(), copy.policy(), copy.safePoints(), pairs);
  }

  private static MetadataCopy parse(HttpResponse<byte[]> reply) throws IOException {
    return switch (reply.statusCode()) {
      case 200 -> MetadataCopy.parse(reply.body());
      case 404 -> throw new IOException("it has no copy of PD's metadata");
      default -> throw new IOException("HTTP status " + reply.statusCode());
    };
  }
}
