package io.rutile.store.peer.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.testing.FirstSeed;
import io.rutile.proto.eraftpb.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Checks the entry cache and its byte count against a sorted map. */
class EntryCacheTest {
  private static final long SEED = FirstSeed.get();

  private final AtomicLong bytes = new AtomicLong();
  private final EntryCache cache = new EntryCache(bytes);

  private static List<Entry> entries(long first, int count, long term) {
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      entries.add(
          Entry.newBuilder()
              .setIndex(first + i)
              .setTerm(term)
              .setData(ByteString.copyFrom(new byte[(int) (term % 50)]))
              .build());
    }
    return entries;
  }

  @Test
  void evictionReleasesEntriesAndBytes() {
    cache.append(entries(10, 40, 7));
    long fullBytes = bytes.get();
    cache.evictBelow(9);
    assertThat(bytes.get()).isEqualTo(fullBytes);
    cache.evictBelow(30);
    assertThat(cache.contains(29)).isFalse();
    assertThat(cache.contains(30)).isTrue();
    assertThat(cache.firstIndex()).isEqualTo(30);
    assertThat(bytes.get()).isEqualTo(fullBytes / 2);
    cache.evictBelow(1_000);
    assertThat(cache.isEmpty()).isTrue();
    assertThat(bytes.get()).isZero();
    cache.append(entries(50, 1, 7));
    assertThat(cache.contains(49)).isFalse();
    assertThat(cache.get(50).getIndex()).isEqualTo(50);
  }

  @Test
  void holdsTheTailAfterRandomAppendsAndEvictions() {
    SplittableRandom random = new SplittableRandom(SEED);
    TreeMap<Long, Entry> model = new TreeMap<>();
    for (int step = 0; step < 20_000; step++) {
      long first = model.isEmpty() ? 1 + random.nextInt(100) : model.firstKey();
      long last = model.isEmpty() ? first : model.lastKey();
      if (random.nextInt(3) == 0) {
        long evictIndex = first + random.nextLong(last - first + 3);
        cache.evictBelow(evictIndex);
        model.headMap(evictIndex).clear();
      } else {
        // Sometimes leave a gap, which must clear the cache.
        long startIndex =
            random.nextInt(50) == 0 ? last + 10 : first + random.nextLong(last - first + 2);
        List<Entry> newEntries = entries(startIndex, 1 + random.nextInt(40), step);
        if (!model.isEmpty() && startIndex > last + 1) {
          model.clear();
        }
        model.tailMap(startIndex).clear();
        newEntries.forEach(entry -> model.put(entry.getIndex(), entry));
        cache.append(newEntries);
      }
      assertThat(cache.isEmpty()).as("seed %d step %d", SEED, step).isEqualTo(model.isEmpty());
      for (Entry entry : model.values()) {
        assertThat(cache.contains(entry.getIndex())).as("seed %d step %d", SEED, step).isTrue();
        assertThat(cache.get(entry.getIndex())).isSameAs(entry);
      }
      if (!model.isEmpty()) {
        assertThat(cache.contains(model.firstKey() - 1)).isFalse();
        assertThat(cache.contains(model.lastKey() + 1)).isFalse();
      }
    }
    cache.clear();
    assertThat(bytes.get()).isZero();
  }
}
