package io.rutile.backup.log;

import static io.rutile.backup.log.LogFixture.ALL_KEYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.region.RegionErrorException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class GapRecorderTest {
  private final LogFixture store = new LogFixture();
  private final GapRecorder recorder = new GapRecorder(store.board, store, Runnable::run);
  private final CompletableFuture<String> ingest = new CompletableFuture<>();

  private CompletableFuture<String> begin() {
    return recorder.run(LogGap.Kind.INGEST, ALL_KEYS, () -> ingest).toCompletableFuture();
  }

  @Test
  void ingestIsAGapOnlyForRestoresThatCrossIt() {
    long before = store.round();
    CompletableFuture<String> result = begin();
    long during = store.round();
    ingest.complete("applied");
    long after = store.timestamp();
    long end = store.round();

    LogArchive log = store.archive();
    assertThat(result).isCompletedWithValue("applied");
    assertThat(log.gaps(before, end)).extracting(LogGap::kind).containsExactly(LogGap.Kind.INGEST);
    assertThat(log.gaps(during, end)).hasSize(1);
    assertThat(log.gaps(store.startTs, before)).isEmpty();
    assertThat(log.gaps(after, end)).isEmpty();
    assertThat(store.board.get("/rutile/")).isEmpty();
  }

  @Test
  void storeThatCrashesDuringAnIngestLeavesAGapThatEnds() {
    assertThat(begin()).isNotDone();
    long soon = store.round();
    assertThat(store.archive().gaps(store.startTs, soon)).hasSize(1);

    store.pass(Duration.ofMinutes(11));
    long later = store.round();
    assertThat(store.archive().gaps(soon, later)).hasSize(1);
    assertThat(store.archive().gaps(later - 1, later)).isEmpty();
    assertThat(store.board.get("/rutile/")).isEmpty();
  }

  @Test
  void checkpointWaitsUntilTheGapIsInTheLog() {
    long before = store.round();
    recorder.runBlocking(LogGap.Kind.DELETE_RANGE, ALL_KEYS, () -> {});
    store.storage.refuse(LogLayout.GAPS, "access denied");
    store.round();
    assertThat(store.archive().checkpoint()).isEqualTo(before);

    store.storage.recover();
    long end = store.round();
    assertThat(store.archive().gaps(before, end)).hasSize(1);
  }

  @Test
  void taskThatStartsDuringAnIngestHearsOfIt() {
    store.admin.stop();
    CompletableFuture<String> result = begin();
    assertThat(store.board.pairs).isEmpty();
    store.startTask();
    store.watch();
    long backup = store.timestamp();
    ingest.completeExceptionally(new IllegalStateException("undetermined"));

    long end = store.round();
    assertThat(result).isCompletedExceptionally();
    assertThat(store.archive().gaps(backup, end)).hasSize(1);
  }

  @Test
  void writeThatCannotBeRecordedIsRefused() {
    store.board.down = true;
    List<String> applied = new ArrayList<>();
    assertThatThrownBy(
            () -> recorder.runBlocking(LogGap.Kind.LOG_RESTORE, ALL_KEYS, () -> applied.add("a")))
        .isInstanceOfSatisfying(
            RegionErrorException.class, e -> assertThat(e.error().hasServerIsBusy()).isTrue());
    assertThat(applied).isEmpty();
  }
}
