package io.rutile.base.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import org.junit.jupiter.api.Test;

class TextsTest {
  @Test
  void formatIgnoresTheDefaultLocale() {
    Locale before = Locale.getDefault();
    try {
      for (String language : new String[] {"fa-IR", "bn-BD", "ar-EG", "de-DE"}) {
        Locale.setDefault(Locale.forLanguageTag(language));
        assertThat(Texts.format("%020d %.1f %,d", 12, 0.5, 1_000))
            .isEqualTo("00000000000000000012 0.5 1,000");
      }
    } finally {
      Locale.setDefault(before);
    }
  }
}
