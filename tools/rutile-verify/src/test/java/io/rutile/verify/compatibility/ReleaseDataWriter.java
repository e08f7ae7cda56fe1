package io.rutile.verify.compatibility;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.rutile.base.file.Directories;
import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.verify.compatibility.ReleaseData.Round;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.awaitility.Awaitility;

/**
 * Records a release's data directories for {@link ReleaseDataTest}. Run it in this module's
 * directory, with the arguments {@code LAUNCHER NAME FIRST_PORT}. It uses four ports, and turns on
 * encryption if the name ends in {@code -encrypted}.
 *
 * <p>The servers are killed, and the unsynced tail of RocksDB's WAL is cut off as by a power loss,
 * so the last round can be recovered only from the Raft log.
 */
public final class ReleaseDataWriter {
  private final String launcher;
  private final int firstPort;
  private final Path directory;
  private final List<Process> servers = new ArrayList<>();

  private ReleaseDataWriter(String launcher, int firstPort) throws IOException {
    this.launcher = launcher;
    this.firstPort = firstPort;
    this.directory = Files.createTempDirectory("rutile-fixture-");
  }

  public static void main(String[] arguments) throws IOException {
    ReleaseDataWriter writer = new ReleaseDataWriter(arguments[0], Integer.parseInt(arguments[2]));
    try {
      writer.start(arguments[1].endsWith("-encrypted"));
      writer.writeAndCrash();
    } finally {
      writer.kill();
    }
    writer.pack(ReleaseData.FOLDER.resolve(arguments[1] + ".zip"));
    Directories.delete(writer.directory);
  }

  private void start(boolean encrypted) throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("storage.reserve-space", "0MB");
    settings.put("raft-engine.target-file-size", "1MB");
    settings.put("raftstore.raft-log-gc-tick-interval", "1h");
    if (encrypted) {
      settings.putAll(ReleaseData.encryption(directory));
    }
    Path config = directory.resolve("tikv.toml");
    Files.write(
        config,
        settings.entrySet().stream()
            .map(item -> item.getKey() + " = '" + item.getValue() + "'")
            .toList());
    spawn(
        "pd",
        "--name=pd",
        "--client-urls=http://" + address(0),
        "--peer-urls=http://" + address(1));
    spawn(
        "tikv",
        "--config=" + config,
        "--pd-endpoints=" + address(0),
        "--addr=" + address(2),
        "--status-addr=" + address(3));
  }

  private void spawn(String server, String... options) throws IOException {
    List<String> command = new ArrayList<>(List.of(launcher, server + "-server"));
    command.add("--data-dir=" + directory.resolve("data").resolve(server));
    command.addAll(List.of(options));
    servers.add(new ProcessBuilder(command).inheritIO().start());
  }

  private void writeAndCrash() throws IOException {
    Path wal;
    long walSize;
    try (Connections cluster = new Connections(address(0))) {
      Awaitility.await()
          .atMost(Duration.ofMinutes(3))
          .ignoreExceptions()
          .until(() -> cluster.split(Bytes.of(ReleaseData.RAW + 2).toByteArray()));
      write(cluster.db(), Round.COMPACTED_SST);
      compact();
      write(cluster.db(), Round.WAL);
      // RocksDB appends only to the newest WAL, and may still be deleting the flushed ones.
      wal = files().stream().filter(file -> file.toString().endsWith(".log")).toList().getLast();
      walSize = Files.size(wal);
      write(cluster.db(), Round.RAFT_LOG_ONLY);
      kill();
    }
    try (FileChannel file = FileChannel.open(wal, WRITE)) {
      System.out.println("Cutting " + wal + " from " + file.size() + " to " + walSize);
      file.truncate(walSize);
    }
  }

  private static void write(Rutile db, Round round) {
    try (Transaction txn = db.begin()) {
      ReleaseData.changes(ReleaseData.TXN, round)
          .forEach((key, value) ->
              value.ifPresentOrElse(bytes -> txn.put(key, bytes), () -> txn.delete(key)));
      txn.commit();
    }
    ReleaseData.changes(ReleaseData.RAW, round)
        .forEach((key, value) ->
            value.ifPresentOrElse(bytes -> db.raw().put(key, bytes), () -> db.raw().delete(key)));
    db.raw().put(Bytes.of(ReleaseData.TIMESTAMP + round.ordinal()), Bytes.ofLong(db.timestamp()));
  }

  private void compact() {
    ManagedChannel channel = ManagedChannelBuilder.forTarget(address(2)).usePlaintext().build();
    try {
      for (String cf : List.of("default", "lock", "write", "raft")) {
        DebugGrpc.newBlockingStub(channel)
            .compact(CompactRequest.newBuilder().setDb(DB.KV).setCf(cf).build());
      }
    } finally {
      channel.shutdownNow();
    }
  }

  private void kill() {
    servers.forEach(server -> server.destroyForcibly().onExit().join());
  }

  private void pack(Path target) throws IOException {
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(target, CREATE_NEW))) {
      for (Path file : files()) {
        // RocksDB's info log is not data, and describes the machine.
        if (!file.getFileName().toString().startsWith("LOG")) {
          zip.putNextEntry(new ZipEntry(directory.resolve("data").relativize(file).toString()));
          Files.copy(file, zip);
        }
      }
    }
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> tree = Files.walk(directory.resolve("data"))) {
      return tree.filter(Files::isRegularFile).sorted().toList();
    }
  }

  private String address(int offset) {
    return "127.0.0.1:" + (firstPort + offset);
  }
}
