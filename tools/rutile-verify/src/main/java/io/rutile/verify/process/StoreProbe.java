package io.rutile.verify.process;

import java.io.IOException;

/** Reads a store's readiness checks. */
final class StoreProbe {
  private StoreProbe() {}

  /** Whether the store accepts requests. Fault tests must not wait for its replicas to catch up. */
  static boolean isServing(Loopback http, String statusAddress) {
    try {
      String checks = http.fetch("GET", statusAddress, "/ready?verbose").body().replace(" ", "");
      return checks.contains("\"store_serving\":true")
          && !checks.contains("\"store_healthy\":false");
    } catch (IOException e) {
      return false;
    }
  }
}
