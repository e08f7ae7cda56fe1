package io.rutile.verify.pairs;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.codec.TimeStamp;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Checks which changes justify refusing a restore from a backup at 200 s to a point at 300 s. */
class LogRefusalTest {
  private static final String IMPORT = "the log does not contain the data of an SST ingest";
  private static final String DELETION = "the log does not contain the data of a range deletion";

  private final History history = new History();

  @Test
  void aLaterImportCountsOnlyIfItsKeysHaveACommitToReplay() {
    add(Change.INGEST, "a", 310, 311);
    add(Change.TWO_PHASE_COMMIT, "a", 200, 200);
    add(Change.TWO_PHASE_COMMIT, "a", 301, 301);
    add(Change.TWO_PHASE_COMMIT, "b", 250, 250);
    assertUnexplained(IMPORT);

    add(Change.TWO_PHASE_COMMIT, "a", 300, 300);
    checkRefusal(IMPORT);
  }

  @Test
  void anEarlierChangeCountsOnlyWhileItsRecordMayBeOpen() {
    add(Change.INGEST, "a", 100, 109);
    assertUnexplained(IMPORT);

    add(Change.INGEST, "a", 170, 171);
    checkRefusal(IMPORT);
  }

  @Test
  void theChangeMustBeOfTheKindThatTheErrorNames() {
    add(Change.DELETE_RANGE, "a", 310, 311);
    checkRefusal(DELETION);
    assertUnexplained(IMPORT);
  }

  @Test
  void theChangeMustAffectTheRestoredKeys() {
    add(Change.INGEST, "z", 250, 251);
    assertUnexplained(IMPORT);

    add(Change.INGEST, "b", 250, 251);
    checkRefusal(IMPORT);
    assertUnexplained(DELETION);
  }

  private void add(Change change, String key, int fromSeconds, int doneSeconds) {
    history.add(change, ts(fromSeconds), ts(doneSeconds), Map.of(key, Optional.empty()));
  }

  private void checkRefusal(String error) {
    ResultChecker checker = new ResultChecker(history);
    checker.reportBulkChangeRefusal(
        View.LOG_RESTORE, List.of("a", "b"), ts(200), ts(300), ts(400), error);
    checker.checkPending();
  }

  private void assertUnexplained(String error) {
    assertThatThrownBy(() -> checkRefusal(error)).hasMessageContaining("no change explains");
  }

  private static long ts(int seconds) {
    return TimeStamp.compose(seconds * 1000L, 0);
  }
}
