package io.rutile.pd.access;

import java.util.List;

/** A store's or PD member's response to a query about access control. */
public sealed interface ServerReport {
  /** A human-readable name of the server. */
  String server();

  /**
   * @param name the name in its certificate
   * @param usedNames the names that its open connections may have
   */
  record Enforcing(String server, String name, long policyVersion, List<String> usedNames)
      implements ServerReport {}

  /** It is down, or it is an earlier release, TiKV or TiFlash. */
  record Unverified(String server, String reason) implements ServerReport {}
}
