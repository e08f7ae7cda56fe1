package io.rutile.txn.scheduler;

/** Decides whether ordinary writes are admitted while the engine is under pressure. Thread-safe. */
@FunctionalInterface
public interface FlowControl {
  /** Whether a write of about {@code bytes} is admitted now. */
  boolean tryAdmit(long bytes);
}
