package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/** An in-memory fake of PD's key-value store. */
final class FakeBoard implements TaskBoard {
  final SortedMap<String, ByteString> pairs = new TreeMap<>();
  boolean down;
  Runnable afterRead = () -> {};

  @Override
  public SortedMap<String, ByteString> get(String prefix) {
    requireUp();
    SortedMap<String, ByteString> read = new TreeMap<>(under(prefix));
    afterRead.run();
    return read;
  }

  @Override
  public boolean commit(List<Condition> conditions, List<Edit> edits) {
    requireUp();
    if (!conditions.stream().allMatch(one -> Objects.equals(pairs.get(one.key()), one.value()))) {
      return false;
    }
    for (Edit edit : edits) {
      switch (edit) {
        case Put put -> pairs.put(put.key(), put.value());
        case Delete delete -> pairs.remove(delete.key());
        case DeletePrefix delete -> under(delete.prefix()).clear();
      }
    }
    return true;
  }

  private SortedMap<String, ByteString> under(String prefix) {
    return pairs.subMap(prefix, prefix + Character.MAX_VALUE);
  }

  private void requireUp() {
    if (down) {
      throw new IllegalStateException("PD is down");
    }
  }
}
