package io.rutile.engine.rocks.ffi;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.EngineException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards corruption errors from any read or compaction in this process to the open engines, and
 * logs them at most once a second. RocksDB names the file only in its error text. A report goes to
 * all engines: it only marks a file as suspect, and each engine verifies its own file. Thread-safe.
 */
public final class CorruptionReports {
  private static final Logger LOG = LoggerFactory.getLogger(CorruptionReports.class);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Clock CLOCK = Clock.system();
  private static final AtomicLong LAST_LOGGED =
      new AtomicLong(CLOCK.monotonicNanos() - LOG_INTERVAL_NANOS);

  private static final Pattern DATA_FILE = Pattern.compile("/(\\d{6,}\\.(sst|blob))\\b");
  private static final Pattern LOST_DATA =
      Pattern.compile(
          "(While open a file for random read|While pread|while stat a file).*"
              + "(No such file or directory|Input/output error)");

  private static final List<Listener> LISTENERS = new CopyOnWriteArrayList<>();

  /** Called on the thread that hit the error; must not block. */
  public interface Listener {
    void onSstError(String name);

    void onBlobCompactionError();
  }

  private CorruptionReports() {}

  public static void addListener(Listener listener) {
    LISTENERS.add(listener);
  }

  public static void removeListener(Listener listener) {
    LISTENERS.remove(listener);
  }

  /** Whether an I/O error says that a data file is missing or has a bad sector. */
  public static boolean isLostData(String message) {
    return LOST_DATA.matcher(message).find() && DATA_FILE.matcher(message).find();
  }

  /** The name of the SST or blob file that a RocksDB error mentions, or null. */
  static @Nullable String dataFileIn(String message) {
    Matcher file = DATA_FILE.matcher(message);
    return file.find() ? file.group(1) : null;
  }

  static void report(EngineException corruption) {
    long now = CLOCK.monotonicNanos();
    long last = LAST_LOGGED.get();
    if (now - last >= LOG_INTERVAL_NANOS && LAST_LOGGED.compareAndSet(last, now)) {
      LOG.error("data corruption detected", corruption);
    }
    Matcher file = DATA_FILE.matcher(String.valueOf(corruption.getMessage()));
    if (file.find() && file.group(2).equals("sst")) {
      String name = file.group(1);
      LISTENERS.forEach(listener -> listener.onSstError(name));
    }
  }

  /** Reports the error and returns true if a corrupt or lost data file caused it. */
  static boolean onCompactionError(String message) {
    if (!message.startsWith("Corruption") && !isLostData(message)) {
      return false;
    }
    Matcher file = DATA_FILE.matcher(message);
    boolean namesFile = file.find();
    boolean blob = namesFile ? file.group(2).equals("blob") : mentionsBlob(message);
    if (!namesFile && !blob) {
      return false;
    }
    report(new EngineException(EngineException.Kind.CORRUPTION, "compaction failed: " + message));
    if (blob) {
      LISTENERS.forEach(Listener::onBlobCompactionError);
    }
    return true;
  }

  private static boolean mentionsBlob(String message) {
    return message.toLowerCase(Locale.ROOT).contains("blob");
  }
}
