package io.rutile.pd.monitor;

import java.util.concurrent.CompletableFuture;

/** Fetches a small HTTP response from a store or another member without blocking. */
@FunctionalInterface
public interface Fetcher {
  record Reply(int status, byte[] body) {}

  /** Completes within a few seconds, exceptionally if the server does not answer. */
  CompletableFuture<Reply> get(String url);
}
