package io.rutile.pd.access;

import java.util.List;

/** A store's or PD member's response to a query about access control. */
public sealed interface ServerReport {
  /** A human-readable name of the server. */
  String server();

  /**
   * A server that supports access control.
   *
   * @param name the name in the server's certificate
   * @param usedNames the certificate names that its open connections may be using
   */
  record Enforcing(String server, String name, long policyVersion, List<String> usedNames)
      implements ServerReport {}

  /** A server that cannot be verified: it is down, or runs an earlier release, TiKV or TiFlash. */
  record Unverified(String server, String reason) implements ServerReport {}
}
