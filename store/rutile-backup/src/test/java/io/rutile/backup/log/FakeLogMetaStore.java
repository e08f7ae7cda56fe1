package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/** An in-memory fake of PD's key-value store. */
final class FakeLogMetaStore implements LogMetaStore {
  final SortedMap<String, ByteString> entries = new TreeMap<>();
  boolean down;
  Runnable afterRead = () -> {};

  @Override
  public SortedMap<String, ByteString> get(String prefix) {
    requireUp();
    SortedMap<String, ByteString> read = new TreeMap<>(entriesUnder(prefix));
    afterRead.run();
    return read;
  }

  @Override
  public boolean commit(List<Condition> conditions, List<Edit> edits) {
    requireUp();
    if (!conditions.stream()
        .allMatch(condition -> Objects.equals(entries.get(condition.key()), condition.value()))) {
      return false;
    }
    for (Edit edit : edits) {
      switch (edit) {
        case Put put -> entries.put(put.key(), put.value());
        case Delete delete -> entries.remove(delete.key());
        case DeletePrefix delete -> entriesUnder(delete.prefix()).clear();
      }
    }
    return true;
  }

  private SortedMap<String, ByteString> entriesUnder(String prefix) {
    return entries.subMap(prefix, prefix + Character.MAX_VALUE);
  }

  private void requireUp() {
    if (down) {
      throw new IllegalStateException("PD is down");
    }
  }
}
