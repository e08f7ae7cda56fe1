package io.rutile.verify.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.config.ConfigException;
import io.rutile.base.config.ConfigMapper;
import io.rutile.pd.config.PdFile;
import io.rutile.server.config.TikvConfig;
import java.util.List;

/** Fuzzes the store and PD configuration parsers, which must succeed or fail with a message. */
final class ConfigTarget implements FuzzTarget {
  private final List<ConfigMapper<?>> mappers = List.of(TikvConfig.mapper(), PdFile.mapper());

  @Override
  public String name() {
    return "config";
  }

  @Override
  public List<byte[]> seeds() {
    String store =
        """
        log-level = "info"
        [server]
        addr = "127.0.0.1:20160"
        grpc-concurrency = 4
        labels = { zone = "a", host = "h" }
        [storage]
        reserve-space = "5GB"
        [raftstore]
        raft-base-tick-interval = "1s"
        """;
    String pd =
        """
        name = "pd"
        lease = 3
        [schedule]
        max-store-down-time = "30m"
        [replication]
        max-replicas = 3
        location-labels = ["zone", "host"]
        """;
    return List.of(store.getBytes(UTF_8), pd.getBytes(UTF_8));
  }

  @Override
  public void check(byte[] input) {
    String text = new String(input, UTF_8);
    for (ConfigMapper<?> mapper : mappers) {
      try {
        mapper.parse("fuzz.toml", text);
      } catch (ConfigException e) {
        assertThat(e.getMessage()).isNotEmpty();
      }
    }
  }
}
