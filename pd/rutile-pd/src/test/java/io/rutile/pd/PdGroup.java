package io.rutile.pd;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.testing.FreePorts;
import io.rutile.meta.MemberIds;
import io.rutile.pd.config.PdConfig;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.TsoRequest;
import io.rutile.proto.pdpb.TsoResponse;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/**
 * A test fixture that runs a PD group in this process, over real sockets. Used by one test thread.
 */
public final class PdGroup implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Path directory;
  private final Map<String, PdServerConfig> configs = new TreeMap<>();
  private final Map<String, PdServer> running = new ConcurrentSkipListMap<>();
  private final Set<String> fatallyStopped = ConcurrentHashMap.newKeySet();
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);

  private PdGroup(Path directory) {
    this.directory = directory;
  }

  /** Starts the initial members {@code pd1 .. pdN}, and waits for a leader. */
  public static PdGroup start(Path directory, int members) {
    PdGroup group = new PdGroup(directory);
    List<String> initial = new ArrayList<>();
    for (int i = 1; i <= members; i++) {
      initial.add("pd" + i + "=http://127.0.0.1:" + FreePorts.next());
    }
    for (String entry : initial) {
      int equals = entry.indexOf('=');
      String name = entry.substring(0, equals);
      group.configs.put(name, group.config(name, entry.substring(equals + 1), initial, List.of()));
      group.start(name);
    }
    group.awaitReady();
    return group;
  }

  private PdServerConfig config(
      String name, String peerUrl, List<String> initial, List<String> join) {
    return new PdServerConfig(
        name,
        directory.resolve(name),
        "http://127.0.0.1:" + FreePorts.next(),
        "",
        peerUrl,
        "",
        initial,
        MemberIds.DEFAULT_TOKEN,
        join,
        true,
        false,
        Optional.empty(),
        0,
        PdConfig.DEFAULT);
  }

  PdServer start(String name) {
    PdServer server =
        PdServer.start(
            configs.get(name),
            Clock.system(),
            new MetricRegistry(),
            (reason, cause) -> fatallyStopped.add(name));
    running.put(name, server);
    return server;
  }

  /** Starts a member with the setting {@code force-new-cluster}. */
  PdServer startWithForceNewCluster(String name) {
    PdServerConfig config = configs.get(name);
    configs.put(name, withForceNewCluster(config));
    try {
      return start(name);
    } finally {
      configs.put(name, config);
    }
  }

  /** Starts a new member that joins through the running ones. */
  PdServer join(String name) {
    return join(name, running.values().stream().map(PdServer::clientUrl).toList());
  }

  /** Starts new members that all join concurrently, as the pods of a StatefulSet do. */
  void joinConcurrently(List<String> names) {
    List<String> urls = running.values().stream().map(PdServer::clientUrl).toList();
    for (String name : names) {
      configs.put(name, config(name, "http://127.0.0.1:" + FreePorts.next(), List.of(), urls));
    }
    inParallel(names, this::start);
  }

  private static <T> void inParallel(Collection<T> items, Consumer<T> action) {
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      items.stream()
          .map(item -> CompletableFuture.runAsync(() -> action.accept(item), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  /** Starts a new member that joins through another's peer URL. */
  PdServer joinByPeerUrl(String name, String other) {
    return join(name, List.of(configs.get(other).peerUrl()));
  }

  private PdServer join(String name, List<String> urls) {
    configs.put(name, config(name, "http://127.0.0.1:" + FreePorts.next(), List.of(), urls));
    return start(name);
  }

  public void stop(String name) {
    running.remove(name).close();
  }

  public Collection<PdServer> members() {
    return running.values();
  }

  URI clientUrl(String name) {
    return URI.create(configs.get(name).clientUrl());
  }

  PdServer member(String name) {
    return running.get(name);
  }

  /** Waits until a member has stopped with a fatal error, such as its removal. */
  void awaitFatalStop(String name) {
    Awaitility.await().atMost(TIMEOUT).until(() -> fatallyStopped.contains(name));
  }

  void awaitReady() {
    Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() ->
            running.values().stream().allMatch(PdServer::isPublished)
                && running.values().stream().anyMatch(PdServer::isLeader));
  }

  PdServer leader() {
    return Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(
            () -> running.values().stream().filter(PdServer::isLeader).findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  public PdServer follower() {
    PdServer leader = leader();
    return running.values().stream().filter(member -> member != leader).findFirst().orElseThrow();
  }

  ManagedChannel channel(PdServer member) {
    return channels.channel(member.clientUrl());
  }

  RequestHeader header() {
    return RequestHeader.newBuilder().setClusterId(leader().clusterId()).build();
  }

  /** Gets a timestamp from the current leader, retrying until it succeeds. */
  long timestamp() {
    long[] result = new long[1];
    Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          try {
            TsoResponse tsoResponse =
                timestamp(channel(leader()).newCall(PDGrpc.getTsoMethod(), CallOptions.DEFAULT));
            result[0] =
                (tsoResponse.getTimestamp().getPhysical() << 18)
                    + tsoResponse.getTimestamp().getLogical();
            return true;
          } catch (ExecutionException e) {
            return false;
          }
        });
    return result[0];
  }

  /** Sends one request on a TSO call, and returns the response. */
  TsoResponse timestamp(ClientCall<TsoRequest, TsoResponse> call)
      throws ExecutionException, InterruptedException, TimeoutException {
    CompletableFuture<TsoResponse> tsoResponse = new CompletableFuture<>();
    TsoRequest request = TsoRequest.newBuilder().setHeader(header()).setCount(1).build();
    ClientCalls.asyncBidiStreamingCall(
            call,
            new ClientResponseObserver<TsoRequest, TsoResponse>() {
              @Override
              public void beforeStart(ClientCallStreamObserver<TsoRequest> stream) {}

              @Override
              public void onNext(TsoResponse response) {
                tsoResponse.complete(response);
              }

              @Override
              public void onError(Throwable failure) {
                tsoResponse.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {}
            })
        .onNext(request);
    return tsoResponse.get(10, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    // In parallel, since each member lets its connections drain for a second.
    inParallel(running.values(), PdServer::close);
    channels.close();
  }

  static PdServerConfig withForceNewCluster(PdServerConfig config) {
    return new PdServerConfig(
        config.name(),
        config.dataDir(),
        config.clientUrl(),
        config.advertiseClientUrl(),
        config.peerUrl(),
        config.advertisePeerUrl(),
        config.initialCluster(),
        config.clusterToken(),
        config.join(),
        config.mayCreateCluster(),
        true,
        config.tls(),
        config.quotaBytes(),
        config.config());
  }
}
