package io.rutile.verify.interop;

import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** An application that is loaded with a released client's jars, so it exposes only JDK types. */
public final class JavaWrites implements Function<String, CompletableFuture<?>>, AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Rutile db;

  public JavaWrites(String pd) {
    db = Rutile.connect(pd, ClientOptions.DEFAULT.withConnectTimeout(TIMEOUT).withTimeout(TIMEOUT));
  }

  /**
   * Writes {@code name} to {@code txn/name} in a transaction, and to the raw key {@code raw/name}.
   */
  @Override
  public CompletableFuture<?> apply(String name) {
    Transaction txn = db.begin();
    txn.put(Bytes.of("txn/" + name), Bytes.of(name));
    return CompletableFuture.allOf(
        txn.commitAsync(), db.raw().putAsync(Bytes.of("raw/" + name), Bytes.of(name)));
  }

  @Override
  public void close() {
    db.close();
  }
}
