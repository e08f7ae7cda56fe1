package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.meta.MetaKv;
import io.rutile.pd.tso.StoredWindow;
import io.rutile.pd.tso.TsoException;
import java.nio.file.Path;
import java.util.List;

/** Fuzzes the stored TSO window, which must be usable or be rejected as corrupt. */
final class TsoWindowTarget implements FuzzTarget {
  private static final String PATH = "/timestamp";

  private final PdStore pd;
  private final MetaKv meta;
  private final StoredWindow window;

  TsoWindowTarget(Path directory) {
    pd = new PdStore(directory);
    meta = new MetaKv(pd.store);
    window = new StoredWindow(meta, PATH);
  }

  @Override
  public String name() {
    return "pd-tso";
  }

  @Override
  public List<byte[]> seeds() {
    return List.of(
        MetaKv.number(1_700_000_000_123_456_789L), MetaKv.number(Long.MAX_VALUE - 1_000_000));
  }

  @Override
  public void check(byte[] input) {
    meta.put(PATH, input);
    long bound;
    try {
      bound = window.load();
      window.save(bound + 1);
    } catch (TsoException e) {
      return;
    }
    assertThat(bound).isNotNegative();
    assertThat(window.load()).as("the bound after the next save").isEqualTo(bound + 1);
  }

  @Override
  public void close() {
    pd.close();
  }
}
