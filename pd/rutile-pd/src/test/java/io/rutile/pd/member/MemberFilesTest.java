package io.rutile.pd.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.meta.MetaStoreException;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberFilesTest {
  @TempDir Path directory;

  @Test
  void aMemberThatLostItsLogOrIdentityFailsToStart() throws IOException {
    PdServerConfig config = PdServerConfig.single("pd", directory, "127.0.0.1", 0);
    long clusterId;
    try (PdServer pd = PdServer.start(config)) {
      clusterId = pd.clusterId();
    }
    for (String name : List.of("raft", "identity")) {
      Path original = directory.resolve("pd").resolve(name);
      Path moved = Files.move(original, directory.resolve("away"));
      assertThatThrownBy(() -> PdServer.start(config).close())
          .isInstanceOf(MetaStoreException.class)
          .hasMessageContainingAll(
              "is missing", name, name.equals("raft") ? "mount or restore" : "not rebuilt");
      Files.move(moved, original);
    }
    try (PdServer pd = PdServer.start(config)) {
      assertThat(pd.clusterId()).isEqualTo(clusterId);
    }
  }
}
