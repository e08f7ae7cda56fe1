package io.rutile.importer;

import io.rutile.proto.importsstpb.SSTMeta;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;

/** Brings files to the other replicas of a region. Safe for use by any thread. */
@FunctionalInterface
public interface ReplicaFiles {
  /**
   * Makes sure that a store has a file, sending it if need be. Fails when the store cannot be
   * asked.
   */
  CompletionStage<Void> ensure(long storeId, SSTMeta meta, Path file);
}
