package io.rutile.verify.swarm;

import static io.rutile.verify.workload.Connections.withRetries;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.KeyRange;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/**
 * Takes a backup before the faults and logs all changes during them. Restoring the backup and the
 * log must reproduce the cluster's contents.
 */
final class LogBackup implements Workload {
  private static final Pattern TIMESTAMP = Pattern.compile("\\((\\d{17,})\\)");

  private final Testbed bed;

  private final String full;
  private final String log;

  LogBackup(Testbed bed) {
    this.bed = bed;

    full = bed.directory().resolve("backup").toString();
    log = bed.directory().resolve("log-backup").toString();
    rutile("log-backup", "start", log);
    rutile("backup", full);
  }

  /** The log backup's checkpoint. */
  @Override
  public long progress() {
    if (bed.plan().hasTikv()) {
      // TiKV leaves the abandoned locks that hold back its checkpoints to TiDB.
      bed.connections().resolveLocks(bed.api().keyspace(false), KeyRange.ALL);
    }
    Matcher checkpoint = TIMESTAMP.matcher(rutile("log-backup", "status"));
    return checkpoint.find() ? Long.parseLong(checkpoint.group(1)) : 0;
  }

  @Override
  public void verify() throws IOException {
    long now = withRetries(bed.connections().db()::timestamp);
    Awaitility.await()
        .dontCatchUncaughtExceptions()
        .forever()
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> progress() >= now);
    try (OneNode target = OneNode.start(bed.directory().resolve("restored"), bed.api().settings);
        Connections restored =
            new Connections(
                List.of(target.pd.clientUrl()),
                ChannelOptions.DEFAULT,
                bed.api().clientOptions())) {
      rutile(
          List.of("--pd=" + target.pd.clientUrl().replace("http://", "")),
          "restore",
          full,
          "--log=" + log);
      Testbed.assertSameRows(
          "the restored cluster", contents(restored, now), contents(bed.connections(), now));
    }
  }

  private static Map<Bytes, Bytes> contents(Connections cluster, long timestamp) {
    return Testbed.toMap(
        withRetries(() -> cluster.db().snapshot(timestamp).scan(Range.all()).toList()));
  }

  private String rutile(String... words) {
    return rutile(bed.cluster().flags("--ca"), words);
  }

  /**
   * Runs a command and returns its output. If PD was too slow, runs the command again, which
   * resumes it.
   */
  private static String rutile(List<String> flags, String... words) {
    for (int attempt = 1; ; attempt++) {
      Command command = Command.run(flags, words);
      if (command.succeeded()) {
        return command.output();
      }
      assertThat(command.output())
          .as("rutile %s", List.of(words))
          .containsAnyOf("no leader among PD members", "DEADLINE_EXCEEDED");
      assertThat(attempt).as("attempts that ended with %s", command.output()).isLessThan(10);
    }
  }
}
