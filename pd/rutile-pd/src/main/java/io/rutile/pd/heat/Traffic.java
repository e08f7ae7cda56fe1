package io.rutile.pd.heat;

import io.rutile.pd.core.RegionFlow;
import java.util.Locale;
import java.util.function.ToLongFunction;

/** What a heat map shows, each as a rate a second. */
public enum Traffic {
  WRITTEN_BYTES(RegionFlow::bytesWritten),
  READ_BYTES(RegionFlow::bytesRead),
  WRITTEN_KEYS(RegionFlow::keysWritten),
  READ_KEYS(RegionFlow::keysRead);

  private final ToLongFunction<RegionFlow> reported;

  Traffic(ToLongFunction<RegionFlow> reported) {
    this.reported = reported;
  }

  /** As pages and requests name it. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Of the last report; 0 when the length of its interval is unknown. */
  double perSecond(RegionFlow flow) {
    return flow.intervalSeconds() == 0
        ? 0
        : (double) reported.applyAsLong(flow) / flow.intervalSeconds();
  }
}
