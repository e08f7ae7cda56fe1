package io.rutile.verify.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.ReadableSize;
import java.util.List;

/** Fuzzes the size and duration parsers. Whatever parses must round-trip. */
final class UnitsTarget implements FuzzTarget {
  @Override
  public String name() {
    return "units";
  }

  @Override
  public List<byte[]> seeds() {
    return List.of(
        "512KB".getBytes(UTF_8),
        "1.5GiB".getBytes(UTF_8),
        "96MB".getBytes(UTF_8),
        "1h30m".getBytes(UTF_8),
        "10ms".getBytes(UTF_8),
        "2d".getBytes(UTF_8));
  }

  @Override
  public void check(byte[] input) {
    String text = new String(input, UTF_8);
    try {
      ReadableSize size = ReadableSize.parse(text);
      assertThat(ReadableSize.parse(size.toString())).isEqualTo(size);
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageContaining("size");
    }
    try {
      ReadableDuration duration = ReadableDuration.parse(text);
      assertThat(ReadableDuration.parse(duration.toString())).isEqualTo(duration);
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageContaining("duration");
    }
  }
}
