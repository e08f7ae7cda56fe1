package io.rutile.bench.oltp;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import io.rutile.bench.error.BenchException;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ResourceControlContext;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.SplitRegionResponse;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Routes requests to the regions of one cluster. Thread-safe; every call blocks. */
final class Database implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final int MAX_SPLIT_KEYS = 100;
  private static final Context STATEMENT_CONTEXT =
      Context.newBuilder()
          .setRecordTimeStat(true)
          .setRecordScanStat(true)
          .setMaxExecutionDurationMs(20_000)
          .setRequestSource("leader_external_Execute")
          .setResourceControlContext(
              ResourceControlContext.newBuilder().setResourceGroupName("default"))
          .build();

  private record PendingRequest(
      Route route, List<ByteString> keys, CompletableFuture<Response> response) {}

  private final ChannelPool channels;
  private final Map<Long, StoreConnection> connections = new ConcurrentHashMap<>();
  private final PdClient pd;
  private final Cluster cluster;
  private final Router router;
  private final @Nullable String echoAddress;

  /**
   * @param echoAddress the address of an {@link EchoStore} that stands in for all stores, or null
   */
  Database(String pdAddress, ChannelOptions options, @Nullable String echoAddress) {
    this.channels = new ChannelPool(options);
    this.echoAddress = echoAddress;
    try {
      pd = GrpcPdClient.connect(channels, List.of(pdAddress), Clock.system(), TIMEOUT);
    } catch (RuntimeException e) {
      channels.close();
      throw e;
    }
    cluster = new Cluster(channels, pd, Clock.system());
    router = new Router(cluster, Keyspace.TXN_V1);
  }

  long timestamp() {
    return PdClient.await(pd.tso());
  }

  List<Store> stores() {
    return echoAddress != null ? List.of() : PdClient.await(pd.getAllStores(true));
  }

  /**
   * Sends one request per region in parallel, and retries those that fail with a region error.
   *
   * @param keys the keys in ascending order
   * @param request builds the request for the keys of one region
   */
  List<Response> send(
      List<ByteString> keys, BiFunction<Context, List<ByteString>, Request.Builder> request) {
    Backoff backoff = router.backoff(TIMEOUT);
    Queue<PendingRequest> pending = new ArrayDeque<>(sendByRegion(keys, request, backoff));
    List<Response> responses = new ArrayList<>();
    for (PendingRequest sent; (sent = pending.poll()) != null; ) {
      Response response = await(sent);
      Error error = regionError(response);
      if (error.equals(Error.getDefaultInstance())) {
        responses.add(response);
      } else {
        Futures.await(router.onRegionError(sent.route(), error, backoff));
        pending.addAll(sendByRegion(sent.keys(), request, backoff));
      }
    }
    return responses;
  }

  /** A lost request ends the benchmark, since a failover would distort its measurements. */
  private static Response await(PendingRequest request) {
    return Futures.await(
        request
            .response()
            .exceptionally(failure -> {
              String reason =
                  failure instanceof TimeoutException
                      ? "no response for " + TIMEOUT.toSeconds() + " s"
                      : CallFailures.describe(failure);
              throw new BenchException(
                  ErrorCategory.RETRY_LATER,
                  "store " + request.route().leader().getStoreId() + " failed: " + reason,
                  failure);
            }));
  }

  private List<PendingRequest> sendByRegion(
      List<ByteString> keys,
      BiFunction<Context, List<ByteString>, Request.Builder> request,
      Backoff backoff) {
    List<PendingRequest> sent = new ArrayList<>();
    for (int from = 0, to; from < keys.size(); from = to) {
      Route route = Futures.await(router.regions().locate(keys.get(from).toByteArray(), backoff));
      to = from + 1;
      while (to < keys.size() && route.contains(keys.get(to).toByteArray())) {
        to++;
      }
      List<ByteString> group = keys.subList(from, to);
      Context context = STATEMENT_CONTEXT.toBuilder().mergeFrom(route.context()).build();
      CompletableFuture<Response> response =
          connections
              .computeIfAbsent(
                  route.leader().getStoreId(), _ -> new StoreConnection(channels, address(route)))
              .send(request.apply(context, group).build());
      sent.add(
          new PendingRequest(
              route, group, response.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)));
    }
    return sent;
  }

  /** Splits regions at the keys, which must be ascending. Retries while a store is starting. */
  void split(List<ByteString> keys) {
    for (int done = 0; done < keys.size(); ) {
      done += splitFirstRegion(keys.subList(done, Math.min(done + MAX_SPLIT_KEYS, keys.size())));
    }
  }

  /** Splits the region of the first key. Returns how many of the keys now start a region. */
  private int splitFirstRegion(List<ByteString> keys) {
    Backoff backoff = router.backoff(TIMEOUT);
    while (true) {
      Route route = Futures.await(router.regions().locate(keys.getFirst().toByteArray(), backoff));
      if (keys.getFirst().equals(ByteString.copyFrom(route.start()))) {
        return 1;
      }
      List<ByteString> keysInRegion =
          keys.stream().takeWhile(key -> route.contains(key.toByteArray())).toList();
      SplitRegionResponse response;
      try {
        response =
            TikvGrpc.newBlockingStub(channels.channel(address(route)))
                .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .splitRegion(
                    SplitRegionRequest.newBuilder()
                        .setContext(route.context())
                        .addAllSplitKeys(keysInRegion)
                        .build());
      } catch (StatusRuntimeException e) {
        Futures.await(backoff.pause(address(route) + ": " + e.getStatus().getDescription()));
        continue;
      }
      if (!response.hasRegionError()) {
        router.regions().invalidate(route);
        return keysInRegion.size();
      }
      Futures.await(router.onRegionError(route, response.getRegionError(), backoff));
    }
  }

  private String address(Route route) {
    return echoAddress != null
        ? echoAddress
        : Futures.await(router.regions().address(route.leader().getStoreId()));
  }

  private static Error regionError(Response response) {
    return switch (response.getCmdCase()) {
      case GET -> response.getGet().getRegionError();
      case COPROCESSOR -> response.getCoprocessor().getRegionError();
      case PESSIMISTICLOCK -> response.getPessimisticLock().getRegionError();
      case PESSIMISTICROLLBACK -> response.getPessimisticRollback().getRegionError();
      case PREWRITE -> response.getPrewrite().getRegionError();
      case BATCHROLLBACK -> response.getBatchRollback().getRegionError();
      case COMMIT -> response.getCommit().getRegionError();
      default -> throw unexpected(response);
    };
  }

  static BenchException unexpected(Object response) {
    return new BenchException(ErrorCategory.BUG, "unexpected response from a store: " + response);
  }

  @Override
  public void close() {
    connections.values().forEach(StoreConnection::close);
    cluster.close(Duration.ZERO);
    pd.close();
    channels.close();
  }
}
