package io.rutile.pd.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/** Keys that were written under a locale with non-ASCII digits are migrated. */
class KeyDigitsTest {
  private static final List<String> LANGUAGES = List.of("fa-IR", "bn-BD", "ar-EG", "mr-IN");

  private final MetaKv meta = new MetaKv(new MemoryMetaStore(new ManualClock(0)));
  private final MetaPaths paths = new MetaPaths(7);

  private static String formatIn(String language, String format, long id) {
    return String.format(Locale.forLanguageTag(language), format, id);
  }

  @Test
  void keysAreRenamedToAsciiDigits() {
    for (int i = 0; i < LANGUAGES.size(); i++) {
      String digits = formatIn(LANGUAGES.get(i), "%020d", i + 1);
      assertThat(digits).doesNotContain("0");
      meta.put(paths.storePrefix() + digits, "store " + (i + 1));
      meta.put(paths.storeWeight(0).replaceAll("0+$", "") + digits, "2.0 " + i);
    }
    String keyspace = formatIn("fa-IR", "%08d", 3);
    meta.put(paths.keyspaceMetaPrefix() + keyspace, "keyspace");
    meta.put(paths.keyspaceBarrierPrefix() + keyspace + "/br-" + keyspace, "barrier");

    KeyDigits.migrate(meta, paths);

    for (int i = 0; i < LANGUAGES.size(); i++) {
      assertThat(meta.getString(paths.store(i + 1))).isEqualTo("store " + (i + 1));
      assertThat(meta.getString(paths.storeWeight(i + 1))).isEqualTo("2.0 " + i);
    }
    assertThat(meta.scanPrefix(paths.storePrefix())).hasSize(LANGUAGES.size());
    assertThat(meta.getString(paths.keyspaceMetaPrefix() + "00000003")).isEqualTo("keyspace");
    assertThat(meta.getString(paths.keyspaceBarrierPrefix() + "00000003/br-" + keyspace))
        .isEqualTo("barrier");
  }

  @Test
  void theMoreRecentlyModifiedOfTwoKeysWins() {
    String first = paths.storePrefix() + formatIn("fa-IR", "%020d", 1);
    String second = paths.storePrefix() + formatIn("fa-IR", "%020d", 2);
    meta.put(first, "older");
    meta.put(paths.store(1), "newer");
    meta.put(paths.store(2), "older");
    meta.put(second, "newer");

    KeyDigits.migrate(meta, paths);

    assertThat(meta.getString(paths.store(1))).isEqualTo("newer");
    assertThat(meta.getString(paths.store(2))).isEqualTo("newer");
    assertThat(meta.scanPrefix(paths.storePrefix())).hasSize(2);
  }
}
