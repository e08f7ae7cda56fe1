package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The part of PD's key-value store in which log backup keeps its metadata. Keys are strings with
 * one character per byte. Reads and commits are linearizable, and block. Thread-safe.
 */
public interface LogMetaStore {
  /** Returns all entries under a prefix, as of one revision. */
  SortedMap<String, ByteString> get(String prefix);

  /** Applies all edits if all conditions hold, atomically; returns whether they held. */
  boolean commit(List<Condition> conditions, List<Edit> edits);

  /** Requires that the key has this value, or that it is absent if the value is null. */
  record Condition(String key, @Nullable ByteString value) {}

  sealed interface Edit {}

  record Put(String key, ByteString value) implements Edit {}

  record Delete(String key) implements Edit {}

  record DeletePrefix(String prefix) implements Edit {}
}
