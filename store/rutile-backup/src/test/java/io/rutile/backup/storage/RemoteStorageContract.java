package io.rutile.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.rutile.backup.storage.FaultyProxy.Fault;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The storage contract for an object store. Requests reach its emulator through a proxy, which
 * injects the faults and makes the pages of a listing short.
 */
abstract class RemoteStorageContract extends StorageContract {
  static final int PAGE_SIZE = 4;

  /** BR retries a request whose error contains this text. */
  static final String RETRYABLE = "error during dispatch";

  abstract FaultyProxy proxy();

  /** The service's throttling response. */
  abstract Fault throttled();

  /**
   * The service's response to an expired credential. It contains the word "expired" and the secret.
   */
  abstract Fault expired();

  /** The credential that the storage authenticates with. */
  abstract String secret();

  @AfterEach
  void heal() {
    proxy().heal();
  }

  static String stackTrace(Throwable failure) {
    StringWriter trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    return trace.toString();
  }

  @Test
  void aListingFailsIfItsSecondPageFails() {
    for (int i = 0; i <= PAGE_SIZE; i++) {
      storage.write("object" + i, new byte[1]);
    }
    assertThat(storage.list("")).hasSize(PAGE_SIZE + 1);
    proxy().inject(1, Integer.MAX_VALUE, expired());
    assertThatThrownBy(() -> storage.list("")).hasMessageContaining("PermissionDenied");
  }

  @Test
  void namesMayBeUnicode() {
    String name = "données/备份😀";
    storage.write(name, name.getBytes(StandardCharsets.UTF_8));
    assertThat(storage.list("donné")).containsExactly(name);
    assertThat(storage.read(name)).asString(StandardCharsets.UTF_8).isEqualTo(name);
  }

  @Test
  void throttledRequestsAreRetried() {
    proxy().inject(0, 1, throttled());
    storage.write("meta", new byte[] {1, 2});
    proxy().inject(0, 1, throttled());
    assertThat(storage.read("meta")).containsExactly(1, 2);
    assertThat(proxy().injected()).isOne();
  }

  @Test
  void anOutageIsAFailureThatTheCallerMayRetry() {
    proxy().inject(0, Integer.MAX_VALUE, new Fault.Response(500, "", ""));
    assertThatThrownBy(() -> storage.exists("meta"))
        .hasMessageContainingAll(RETRYABLE, "meta", "500");
    assertThat(proxy().injected()).isEqualTo(10);
  }

  @Test
  void anInterruptedUploadIsRetried() throws IOException {
    byte[] large = randomBytes(LARGE_BYTES);
    proxy().inject(0, 1, new Fault.CutUpload());
    storage.write("sst", file(large));
    assertThat(proxy().injected()).isOne();
    assertSameBytes(storage.read("sst"), large);
  }

  @Test
  void anUploadThatNeverCompletesFailsAndKeepsTheOldObject() throws IOException {
    storage.write("sst", new byte[] {1});
    Path large = file(randomBytes(LARGE_BYTES));
    proxy().inject(0, Integer.MAX_VALUE, new Fault.CutUpload());
    assertThatThrownBy(() -> storage.write("sst", large))
        .hasMessageContainingAll(RETRYABLE, "object sst");
    assertThat(storage.read("sst")).containsExactly(1);
    assertThat(storage.list("")).containsExactly("sst");
  }

  @Test
  void anInterruptedDownloadNeverReturnsTruncatedData() {
    byte[] content = randomBytes(FaultyProxy.CUT_AT_BYTES * 2);
    storage.write("sst", content);
    proxy().inject(0, 1, new Fault.CutDownload());
    assertSameBytes(storage.read("sst"), content);
    assertThat(proxy().injected()).isOne();

    // Azure's SDK resumes an interrupted download, so the object must be large enough to exhaust
    // its retries.
    storage.write("sst", randomBytes(FaultyProxy.CUT_AT_BYTES * 20));
    proxy().inject(0, Integer.MAX_VALUE, new Fault.CutDownload());
    assertThatThrownBy(() -> drain(storage.read("sst", 0)))
        .isInstanceOfAny(IOException.class, StorageException.class);
  }

  @Test
  void expiredCredentialsFailEveryOperationWithoutBeingQuoted() {
    proxy().inject(0, Integer.MAX_VALUE, expired());
    List<ThrowingCallable> calls =
        List.of(
            () -> storage.write("meta", new byte[1]),
            () -> storage.read("meta"),
            () -> storage.read("meta", 1, 1),
            () -> storage.list(""),
            () -> storage.delete("meta"));
    for (ThrowingCallable call : calls) {
      Throwable failure = catchThrowable(call);
      assertThat(failure).hasMessageContaining("PermissionDenied");
      assertThat(stackTrace(failure)).doesNotContain(secret());
    }
    assertThatThrownBy(() -> storage.read("meta")).hasMessageContaining("expired");
    // The response to a HEAD request has no body that could give the cause.
    assertThatThrownBy(() -> storage.exists("meta")).isInstanceOf(StorageException.class);
  }
}
