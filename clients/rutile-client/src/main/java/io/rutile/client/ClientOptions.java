package io.rutile.client;

import static java.util.Objects.requireNonNull;

import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import org.jspecify.annotations.Nullable;

/**
 * Options for {@link Rutile#connect(String, ClientOptions)}. Immutable: start from {@link
 * #DEFAULT}, and each {@code with} method returns a changed copy.
 */
public final class ClientOptions {
  /** No TLS and no keyspace; 10 seconds to connect, and 20 seconds for a request. */
  public static final ClientOptions DEFAULT =
      new ClientOptions(
          null,
          null,
          Duration.ofSeconds(10),
          Duration.ofSeconds(20),
          // Not the pool itself: on a small machine, Java 17's CompletableFuture replaces the
          // common pool with a thread per task.
          ForkJoinPool.commonPool()::execute,
          Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8),
          new TransactionListener() {});

  final @Nullable String keyspace;
  final @Nullable TlsFiles tls;
  final Duration connectTimeout;
  final Duration timeout;
  final Executor executor;
  final long watchMemoryBytes;
  final TransactionListener listener;

  private ClientOptions(
      @Nullable String keyspace,
      @Nullable TlsFiles tls,
      Duration connectTimeout,
      Duration timeout,
      Executor executor,
      long watchMemoryBytes,
      TransactionListener listener) {
    this.keyspace = keyspace;
    this.tls = tls;
    this.connectTimeout = connectTimeout;
    this.timeout = timeout;
    this.executor = executor;
    this.watchMemoryBytes = watchMemoryBytes;
    this.listener = listener;
  }

  /**
   * Confines the client to a keyspace, whose keys no other keyspace sees. Stores with {@code
   * storage.api-version = 2} require one, and always have {@code "DEFAULT"}; other stores have
   * none.
   */
  public ClientOptions withKeyspace(String name) {
    return new ClientOptions(
        requireNonNull(name, "name"),
        tls,
        connectTimeout,
        timeout,
        executor,
        watchMemoryBytes,
        listener);
  }

  /**
   * Connects with mutual TLS. The files are PEM, and are read again when they change.
   *
   * @param ca the certificates of the authorities to trust
   * @param certificate the client's certificate chain
   * @param key the certificate's unencrypted private key, in PKCS#8, PKCS#1 or SEC1 form
   */
  public ClientOptions withTls(Path ca, Path certificate, Path key) {
    TlsFiles files =
        new TlsFiles(
            requireNonNull(ca, "ca"),
            requireNonNull(certificate, "certificate"),
            requireNonNull(key, "key"),
            AllowedNames.ANY);
    return new ClientOptions(
        keyspace, files, connectTimeout, timeout, executor, watchMemoryBytes, listener);
  }

  /** Sets how long {@link Rutile#connect} keeps trying to reach PD. */
  public ClientOptions withConnectTimeout(Duration limit) {
    return new ClientOptions(
        keyspace,
        tls,
        Calls.requirePositive("connect timeout", limit),
        timeout,
        executor,
        watchMemoryBytes,
        listener);
  }

  /**
   * Sets how long a request may take, including its retries and its waits for locks. Each page of a
   * scan, each batch of a large operation and each phase of a commit is a request.
   */
  public ClientOptions withTimeout(Duration limit) {
    return new ClientOptions(
        keyspace,
        tls,
        connectTimeout,
        Calls.requirePositive("timeout", limit),
        executor,
        watchMemoryBytes,
        listener);
  }

  /**
   * Sets where the futures of {@code Async} methods complete; by default, in the common fork-join
   * pool. {@code Runnable::run} saves a thread switch, but your callbacks then run on the client's
   * I/O threads and must never block. If the executor rejects a task, that future completes in the
   * common pool.
   */
  public ClientOptions withExecutor(Executor callbacks) {
    return new ClientOptions(
        keyspace,
        tls,
        connectTimeout,
        timeout,
        requireNonNull(callbacks, "executor"),
        watchMemoryBytes,
        listener);
  }

  /**
   * Sets how much memory all watches together may hold; by default 64 MB, or an eighth of a smaller
   * heap. Each watch can exceed it by one change. Changes that do not fit are read from the stores
   * again, so more memory makes catching up with a long history faster.
   */
  public ClientOptions withWatchMemory(long bytes) {
    if (bytes <= 0) {
      throw new IllegalArgumentException("watch memory must be positive: " + bytes);
    }
    return new ClientOptions(keyspace, tls, connectTimeout, timeout, executor, bytes, listener);
  }

  /** Sets a listener for the retries, lock waits and latency of the client's transactions. */
  public ClientOptions withListener(TransactionListener observer) {
    TransactionListener guarded = new GuardedListener(requireNonNull(observer, "listener"));
    return new ClientOptions(
        keyspace, tls, connectTimeout, timeout, executor, watchMemoryBytes, guarded);
  }
}
