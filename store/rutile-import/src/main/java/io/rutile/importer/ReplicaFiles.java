package io.rutile.importer;

import io.rutile.proto.importsstpb.SSTMeta;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;

/** Copies SST files to the other replicas of a region. Thread-safe. */
@FunctionalInterface
public interface ReplicaFiles {
  /** Ensures that a store has a file, sending it if needed. Fails if the store is unreachable. */
  CompletionStage<Void> ensure(long storeId, SSTMeta meta, Path file);
}
