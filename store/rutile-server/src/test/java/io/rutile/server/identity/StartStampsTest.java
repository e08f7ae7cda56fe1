package io.rutile.server.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.store.StoreIdentityException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartStampsTest {
  @TempDir Path data;
  @TempDir Path log;
  @TempDir Path other;

  @Test
  void anUnstampedOrOldDirectoryIsRejectedUntilTheOperatorAcceptsIt() throws IOException {
    assertThat(stamps(log).check()).isFalse();
    stamps(log).advance();
    assertRejected(other);

    Files.copy(log.resolve(StartStamps.NAME), other.resolve(StartStamps.NAME));
    assertThat(stamps(other).check()).as("a moved directory").isTrue();
    stamps(other).advance();
    assertRejected(log);

    Files.delete(data.resolve(StartStamps.NAME));
    assertThat(stamps(log).check()).isFalse();
  }

  @Test
  void anotherStoresDirectoryIsRejected() throws IOException {
    stamps(log).advance();
    new StartStamps(other, List.of(), 1, 5).advance();
    assertRejected(other);
  }

  @Test
  void interruptedStartsAreHarmless() throws IOException {
    stamps(log).advance();
    StartStamps failing = new StartStamps(data, List.of(log, other.resolve("missing")), 1, 4);
    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(failing::advance).isInstanceOf(IOException.class);
      assertThat(stamps(log).check()).isTrue();
    }
  }

  @Test
  void corruptStampIsIgnoredAndReplaced() throws IOException {
    stamps(log).advance();
    Files.write(log.resolve(StartStamps.NAME), new byte[40]);
    assertThat(stamps(log).check()).isFalse();
    stamps(log).advance();
    assertThat(stamps(log).check()).isTrue();
  }

  private void assertRejected(Path directory) {
    assertThatThrownBy(stamps(directory)::check)
        .isInstanceOf(StoreIdentityException.class)
        .hasMessageStartingWith(directory.toString());
  }

  private StartStamps stamps(Path raftLog) {
    return new StartStamps(data, List.of(raftLog), 1, 4);
  }
}
