package io.rutile.server.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.Clock;
import io.rutile.store.StoreIdentityException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskGenerationTest {
  private static final long STORE = 4;

  @TempDir Path original;
  @TempDir Path copy;

  private final MemoryKeys pd = new MemoryKeys();
  private Runnable whileWaiting = () -> {};
  private long nanos;
  private long incarnations;

  private final Clock clock =
      new Clock() {
        @Override
        public long wallMillis() {
          return 0;
        }

        @Override
        public long monotonicNanos() {
          return nanos;
        }

        @Override
        public boolean awaitMonotonic(long until) {
          nanos = until;
          whileWaiting.run();
          return true;
        }
      };

  @Test
  void oldDiskImageIsRejectedWithoutUpdatingPd() throws IOException {
    DiskGeneration running = start(original, "a");
    takeImage();
    running.advance(true);
    Map<String, String> before = Map.copyOf(pd.values);

    assertThatThrownBy(() -> start(copy, "a"))
        .isInstanceOf(StoreIdentityException.class)
        .hasMessageContainingAll("old copy of store 4", "whole cluster", "empty data directory")
        .hasMessageNotContaining(copy.resolve(GenerationFile.NAME).toString());
    assertThat(pd.values).isEqualTo(before);
    running.advance(true);
  }

  @Test
  void anOldImageStartsAsTheOnlyStoreOrWithoutItsGenerationFile() throws IOException {
    DiskGeneration running = start(original, "a");
    takeImage();
    running.advance(false);

    generation(copy, "a").check(true);
    Files.delete(copy.resolve(GenerationFile.NAME));
    start(copy, "a").advance(false);
    assertThatThrownBy(() -> start(original, "a")).hasMessageContaining("old copy");
  }

  @Test
  void aFreshCloneIsRejectedWhileTheOriginalRuns() throws IOException {
    DiskGeneration running = start(original, "a");
    takeImage();
    whileWaiting =
        () -> {
          try {
            if (nanos >= DiskGeneration.INTERVAL.toNanos()) {
              running.advance(true);
            }
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };

    assertThatThrownBy(() -> start(copy, "b")).hasMessageContaining("also running at a");
    running.advance(true);
  }

  @Test
  void anOriginalThatWasReplacedWhilePausedStops() throws IOException {
    DiskGeneration paused = start(original, "a");
    takeImage();
    DiskGeneration clone = start(copy, "b");

    assertThatThrownBy(() -> paused.advance(true)).hasMessageContaining("also running at b");
    clone.advance(true);
  }

  @Test
  void startDoesNotWaitAfterARestartOrACleanMove() throws IOException {
    start(original, "a");
    start(original, "a").advance(false);
    start(original, "b");
    assertThat(nanos).isZero();
  }

  @Test
  void aRestoredPdDoesNotStopTheStore() throws IOException {
    start(original, "a");
    Map<String, String> old = Map.copyOf(pd.values);
    DiskGeneration running = start(original, "a");
    takeImage();

    pd.values.putAll(old);
    running.advance(true);
    pd.values.clear();
    running.advance(true);
    assertThatThrownBy(() -> start(copy, "a")).hasMessageContaining("old copy");
  }

  @Test
  void aCorruptFileIsReplacedButAnOutdatedOneStaysRejected() throws IOException {
    start(original, "a");
    Files.write(original.resolve(GenerationFile.NAME), new byte[20]);
    start(original, "a");

    GenerationFile file = new GenerationFile(original, STORE);
    file.markOutdated();
    file.write(100);
    assertThatThrownBy(() -> start(original, "a")).hasMessageContaining("old copy");
  }

  @Test
  void theReleasedFileFormatIsReadAndWritten() throws IOException {
    byte[] released = HexFormat.of().parseHex("0000000000000004000000000000000748753c32");
    Files.write(copy.resolve(GenerationFile.NAME), released);
    assertThat(new GenerationFile(copy, STORE).read()).hasValue(7);
    new GenerationFile(original, STORE).write(7);
    assertThat(original.resolve(GenerationFile.NAME)).hasBinaryContent(released);
  }

  private DiskGeneration generation(Path directory, String address) {
    return new DiskGeneration(
        new DiskGeneration.Run(STORE, ++incarnations, address),
        new GenerationFile(directory, STORE),
        pd,
        clock);
  }

  private DiskGeneration start(Path directory, String address) throws IOException {
    DiskGeneration generation = generation(directory, address);
    generation.check(false);
    generation.advance(true);
    return generation;
  }

  private void takeImage() throws IOException {
    Files.copy(
        original.resolve(GenerationFile.NAME),
        copy.resolve(GenerationFile.NAME),
        StandardCopyOption.REPLACE_EXISTING);
  }
}
