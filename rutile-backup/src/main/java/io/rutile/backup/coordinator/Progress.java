package io.rutile.backup.coordinator;

/** Hears how far one phase of a backup or restore has come. Safe for use by any thread. */
public interface Progress extends AutoCloseable {
  void step();

  @Override
  void close();
}
