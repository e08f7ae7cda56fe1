package io.rutile.pd.heat;

import io.rutile.pd.core.RegionFlow;
import java.util.Locale;
import java.util.function.ToLongFunction;

/** The metrics that a heat map can show, each as a rate per second. */
public enum Traffic {
  WRITTEN_BYTES(RegionFlow::bytesWritten),
  READ_BYTES(RegionFlow::bytesRead),
  WRITTEN_KEYS(RegionFlow::keysWritten),
  READ_KEYS(RegionFlow::keysRead);

  private final ToLongFunction<RegionFlow> reported;

  Traffic(ToLongFunction<RegionFlow> reported) {
    this.reported = reported;
  }

  /** The name used in the dashboard and in requests. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The rate in the last heartbeat, or 0 if its interval is unknown. */
  double perSecond(RegionFlow flow) {
    return flow.intervalSeconds() == 0
        ? 0
        : (double) reported.applyAsLong(flow) / flow.intervalSeconds();
  }
}
