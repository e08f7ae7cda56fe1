package io.rutile.verify.process;

import static io.rutile.verify.process.CorruptionCase.SERVERS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.rutile.base.file.Directories;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Plays {@link CorruptionCase}s, one after another, on a running cluster. Used by one test thread.
 */
final class CorruptedCluster implements AutoCloseable {
  enum Outcome {
    /** The bytes were unused or redundant, or the Raft log replayed what was lost. */
    NO_REPAIR_NEEDED,
    REPLICAS_REPLACED,
    STORE_REBUILT,
    MEMBER_REBUILT,
    /** The server says why, and runs again once the file is restored. */
    REFUSES_TO_START
  }

  record Result(Outcome outcome, String detail) {}

  private static final String CONFIRMED = "corruption confirmed";

  private final ClusterProcesses cluster;
  private final Connections connections;
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final CheckedLoad load;

  CorruptedCluster(ClusterProcesses cluster, Connections connections, long seed) {
    this.cluster = cluster;
    this.connections = connections;
    liftStoreLimits();
    await("three replicas", this::isReplicated);
    for (int region = 1; region < CheckedLoad.REGIONS; region++) {
      byte[] start = String.valueOf(region).getBytes(UTF_8);
      await("a split", () -> connections.split(start));
    }
    for (int member = 0; member < SERVERS; member++) {
      int index = member;
      await("PD is whole", () -> isWholePd(index));
    }
    load = new CheckedLoad(connections, seed);
  }

  /** PD would otherwise pace the new peers, which only makes a case longer. */
  private void liftStoreLimits() {
    URI limits =
        URI.create(
            "http://" + cluster.pdEndpoints().get(cluster.pdLeader()) + "/pd/api/v1/stores/limit");
    HttpRequest request =
        HttpRequest.newBuilder(limits)
            .POST(HttpRequest.BodyPublishers.ofString("{\"rate\": 6000}"))
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      await(
          "store limits",
          () ->
              http.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode()
                  == 200);
    }
  }

  Result play(CorruptionCase next) throws IOException {
    boolean pd = next.target().isPd();
    int server = next.server();
    Path data = pd ? cluster.pdDirectory(server) : cluster.directory(server);
    Tail log = new Tail(Path.of(data + ".log"));
    Tail output = new Tail(Path.of(data + ".out"));
    await("a file to corrupt", () -> !next.files(data).isEmpty());
    if (!next.running()) {
      kill(pd, server);
    }
    CorruptionCase.Hit hit = next.corrupt(data);
    if (!next.running()) {
      restart(pd, server);
    }
    load.check();
    boolean recovered = recovers(pd, server, log);
    if (recovered && next.running()) {
      // An open file may hide its corruption, which must not be left to a later case.
      kill(pd, server);
      restart(pd, server);
      recovered = recovers(pd, server, log);
    }
    String detail = data.relativize(hit.file()) + "@" + hit.offset() + "/" + hit.original().size();
    Outcome outcome = recovered ? outcomeOf(log.read()) : Outcome.REFUSES_TO_START;
    if (!recovered) {
      List<String> reasons =
          (log.read() + output.read())
              .lines()
              .filter(line -> line.startsWith("rutile") || line.contains("[FATAL]"))
              .toList();
      assertThat(reasons).as("why %s exits", data).isNotEmpty();
      detail += " " + reasons.getLast();
      Files.write(hit.file(), hit.original().toByteArray());
      restart(pd, server);
      assertThat(recovers(pd, server, log)).as("runs with the file restored: %s", detail).isTrue();
    }
    load.check();
    checkServers();
    return new Result(outcome, detail);
  }

  private static Outcome outcomeOf(String log) {
    if (log.contains("rebuilding the PD member")) {
      return Outcome.MEMBER_REBUILT;
    }
    if (log.contains("starting the store empty")) {
      return Outcome.STORE_REBUILT;
    }
    return log.contains(CONFIRMED) ? Outcome.REPLICAS_REPLACED : Outcome.NO_REPAIR_NEEDED;
  }

  private void checkServers() throws IOException {
    for (int i = 0; i < SERVERS; i++) {
      assertThat(cluster.alive(i)).as("store %d runs", i).isTrue();
      assertThat(cluster.pdAlive(i)).as("PD member %d runs", i).isTrue();
      try (var lines = Files.lines(cluster.log(i), ISO_8859_1)) {
        assertThat(lines.filter(line -> line.contains("replicas differ"))).isEmpty();
      }
      for (String aside : List.of("db/corrupt", "raft-engine/corrupt")) {
        if (Files.exists(cluster.directory(i).resolve(aside))) {
          Directories.delete(cluster.directory(i).resolve(aside));
        }
      }
    }
  }

  /** Scrubs until nothing more is found. Like a supervisor, restarts a server that has exited. */
  private boolean recovers(boolean pd, int server, Tail log) {
    int restarts = 0;
    long deadline = System.nanoTime() + CheckedLoad.PATIENCE.toNanos();
    while (true) {
      assertThat(deadline - System.nanoTime()).as("time left to recover").isPositive();
      await(
          "the server is whole or gone",
          () -> !alive(pd, server) || (pd ? isWholePd(server) : isWhole(server)));
      if (!alive(pd, server)) {
        if (restarts++ > 0) {
          return false;
        }
        restart(pd, server);
        continue;
      }
      int found = log.read().lastIndexOf(CONFIRMED);
      if (pd || (scrub() && isWhole(server) && log.read().lastIndexOf(CONFIRMED) == found)) {
        return true;
      }
    }
  }

  private boolean isWhole(int store) {
    return scrubStatus(store).has("running")
        && isReplicated()
        && cluster.statusPage(store, "GET", "/metrics").contains("\nrutile_corruptions 0");
  }

  private boolean isReplicated() {
    return CheckedLoad.eventually(() -> connections.replicated(SERVERS));
  }

  /** A linearizable read shows that the member has caught up. */
  private boolean isWholePd(int member) {
    try {
      return ClusterGrpc.newBlockingStub(channels.channel(cluster.pdEndpoints().get(member)))
              .withDeadlineAfter(5, TimeUnit.SECONDS)
              .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
              .getMembersList()
              .stream()
              .filter(each -> !each.getIsLearner() && each.getClientURLsCount() > 0)
              .count()
          == SERVERS;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  /** Returns whether all stores finished a scrub, and compared the replicas of every region. */
  private boolean scrub() {
    long startMillis = System.currentTimeMillis();
    for (int store = 0; store < SERVERS; store++) {
      cluster.statusPage(store, "POST", "/scrub");
    }
    long compared = 0;
    for (int store = 0; store < SERVERS; store++) {
      int index = store;
      await("a scrub", () -> !scrubStatus(index).path("running").asBoolean(false));
      JsonNode status = scrubStatus(store);
      if (status.path("finished_millis").asLong(0) < startMillis) {
        return false;
      }
      compared += status.path("regions").asLong(0);
    }
    return compared >= CheckedLoad.eventually(connections::regions).size();
  }

  private JsonNode scrubStatus(int store) {
    String page = cluster.statusPage(store, "GET", "/scrub");
    return JsonMapper.shared().readTree(page.startsWith("{") ? page : "{}");
  }

  private void kill(boolean pd, int server) {
    if (pd) {
      cluster.killPd(server);
    } else {
      cluster.kill(server);
    }
  }

  private void restart(boolean pd, int server) {
    if (pd) {
      cluster.restartPd(server);
    } else {
      cluster.restart(server);
    }
  }

  private boolean alive(boolean pd, int server) {
    return pd ? cluster.pdAlive(server) : cluster.alive(server);
  }

  private void await(String what, BooleanSupplier condition) {
    cluster.await(what, CheckedLoad.PATIENCE, condition);
  }

  @Override
  public void close() {
    load.close();
    channels.close();
  }

  /** What is appended to a file from now on. */
  private record Tail(Path file, long start) {
    Tail(Path file) throws IOException {
      this(file, Files.size(file));
    }

    String read() {
      try (InputStream in = Files.newInputStream(file)) {
        in.skipNBytes(start);
        return new String(in.readAllBytes(), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
