package io.rutile.rpc.access;

/** What an RPC or HTTP route requires of its caller. Each right includes those before it. */
public enum Right {
  /** No rule is needed: health checks, and routes that check their caller themselves. */
  ANYONE,
  /** Any name that has an access rule. Covers timestamps, routing and metrics. */
  CLIENT,
  /** As {@link #CLIENT}, but a tenant's requests must pass the server's {@link RequestFilter}. */
  KEYS,
  /** All data and all administration. */
  ADMIN,
  /** Traffic between stores and PD members. */
  CLUSTER
}
