package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rutile.engine.api.EngineException.Kind;
import io.rutile.engine.handle.UseGate;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.Status.Code;
import org.rocksdb.Status.SubCode;

class RocksCallsTest {
  private final RocksCalls calls = new RocksCalls("db", new UseGate("db", 1), () -> {});
  private final AtomicInteger attempts = new AtomicInteger();

  @ParameterizedTest
  @EnumSource(names = {"TryAgain", "Busy", "TimedOut", "Incomplete"})
  void aTransientFailureIsRetried(Code code) {
    failTimes(3, new Status(code, SubCode.None, "later"));
    assertThat(attempts).hasValue(4);
  }

  @ParameterizedTest
  @CsvSource({
    "IOError, NoSpace, While appending to file, NO_SPACE",
    "Incomplete, None, IO error: No space left on device: While appending to file, NO_SPACE",
    "Undefined, None, Compaction too large:, NO_SPACE",
    "IOError, None, Permission denied, IO",
    "Aborted, None, Exceeded resume retry count, IO",
    "ShutdownInProgress, None, stalled writes, CLOSED",
    "InvalidArgument, None, Files have overlapping ranges, INVALID_ARGUMENT"
  })
  void nonTransientFailureIsNotRetried(Code code, SubCode subCode, String text, Kind kind) {
    assertThatThrownBy(() -> failTimes(1, new Status(code, subCode, text)))
        .hasFieldOrPropertyWithValue("kind", kind)
        .hasMessage("db: write failed: " + text);
  }

  @ParameterizedTest
  @CsvSource({
    "IOError, While pread offset 1 len 53: db/000009.sst: Input/output error, IO",
    "Corruption, Can't access /000009.sst: IO error: while stat a file: Permission denied, IO",
    "Corruption, Can't access /000009.sst: IO error: No such file or directory, CORRUPTION",
    "Corruption, Bad table magic number in db/000009.sst, CORRUPTION"
  })
  void aFileThatCannotBeReadAtStartupIsNotCorrupt(Code code, String text, Kind kind) {
    RocksDBException failure = new RocksDBException(new Status(code, SubCode.None, text));
    assertThat(RocksOpener.openFailure(Path.of("db"), failure).kind()).isEqualTo(kind);
  }

  @Test
  void closingTheEngineEndsTheRetries() {
    Status busy = new Status(Code.Busy, SubCode.None, "later");
    CompletableFuture<Void> call =
        CompletableFuture.runAsync(() -> failTimes(Integer.MAX_VALUE, busy));
    await().until(() -> attempts.get() > 1);
    calls.gate().close();
    assertThatThrownBy(call::join).cause().hasFieldOrPropertyWithValue("kind", Kind.CLOSED);
  }

  private void failTimes(int failures, Status status) {
    calls.run(
        "write failed",
        () -> {
          if (attempts.incrementAndGet() <= failures) {
            throw new RocksDBException(status);
          }
        });
  }
}
