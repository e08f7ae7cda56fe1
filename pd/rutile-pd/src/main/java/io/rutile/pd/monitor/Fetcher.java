package io.rutile.pd.monitor;

import java.util.concurrent.CompletableFuture;

/** Fetches a small HTTP response from a store or another member without blocking. */
@FunctionalInterface
public interface Fetcher {
  record Reply(int status, byte[] body) {}

  /**
   * Sends a GET request. The future completes within a few seconds, exceptionally if the server
   * does not respond.
   */
  CompletableFuture<Reply> get(String url);
}
