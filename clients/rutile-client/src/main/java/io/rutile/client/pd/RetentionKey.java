package io.rutile.client.pd;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.bytes.Bytes;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The key in PD's meta storage from which stores read {@code gc.retention}, in milliseconds. */
public final class RetentionKey {
  public static final String PATH = "/rutile/gc/retention";

  private RetentionKey() {}

  /** Reads the GC retention. Returns zero if it is off, or PD is too old for meta storage calls. */
  public static CompletableFuture<Duration> read(PdClient pd) {
    return pd.metaGet(PATH.getBytes(UTF_8), Bytes.EMPTY)
        .thenApply(found ->
            Duration.ofMillis(
                found.isEmpty() ? 0 : Long.parseLong(found.get(0).getValue().toStringUtf8())))
        .exceptionallyCompose(failure ->
            failure.getCause() instanceof PdException e
                    && e.kind() == PdException.Kind.UNIMPLEMENTED
                ? CompletableFuture.completedFuture(Duration.ZERO)
                : CompletableFuture.failedFuture(failure));
  }
}
