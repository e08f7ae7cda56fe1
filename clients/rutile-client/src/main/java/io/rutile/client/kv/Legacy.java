package io.rutile.client.kv;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Cursor;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.route.ScanSpec;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Adapters for the deprecated clients: they block, translate exceptions and copy arrays. */
@SuppressWarnings("deprecation") // This class supports the deprecated classes of this package.
final class Legacy {
  static final Duration TIMEOUT = Duration.ofSeconds(20);

  private Legacy() {}

  static Router router(ChannelPool channels, PdClient pd, KeyMode mode, Clock clock) {
    return new Router(
        new Cluster(channels, pd, clock),
        new Keyspace(mode.version(), mode.prefix(), mode.encodedInPd()));
  }

  static <T> T read(CompletableFuture<T> request) {
    try {
      return Futures.await(request);
    } catch (RequestException e) {
      throw translate(e);
    }
  }

  static <T> T write(CompletableFuture<T> request) {
    try {
      return Futures.awaitWrite(request);
    } catch (RequestException e) {
      throw translate(e);
    }
  }

  private static RutileException translate(RequestException failure) {
    if (failure.kind() != Kind.UNDETERMINED && failure.getCause() instanceof PdException pdError) {
      return pdError;
    }
    KvException.Kind kind =
        switch (failure.kind()) {
          case CONFLICT -> KvException.Kind.CONFLICT;
          case DEADLOCK -> KvException.Kind.DEADLOCK;
          case ALREADY_EXISTS -> KvException.Kind.ALREADY_EXISTS;
          case REJECTED, PERMISSION_DENIED, SNAPSHOT_TOO_OLD, MISSED_CHANGES, CLOSED ->
              KvException.Kind.ABORTED;
          case TIMEOUT, INTERRUPTED -> KvException.Kind.TIMEOUT;
          case UNDETERMINED -> KvException.Kind.UNDETERMINED;
        };
    return new KvException(kind, String.valueOf(failure.getMessage()), failure);
  }

  static List<byte[]> copyAll(List<byte[]> keys) {
    return keys.stream().map(byte[]::clone).toList();
  }

  static Optional<byte[]> value(CompletableFuture<Optional<byte[]>> request) {
    return read(request).map(byte[]::clone);
  }

  static List<RawClient.Pair> pairs(CompletableFuture<List<Entry>> request) {
    return read(request).stream()
        .map(entry -> new RawClient.Pair(entry.key().clone(), entry.value().clone()))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  static List<RawClient.Pair> scan(
      Function<ScanSpec, Cursor> source, byte[] start, byte[] end, int limit) {
    return pairs(
        source.apply(new ScanSpec(start.clone(), end.clone(), false, false, limit)).readAll());
  }
}
