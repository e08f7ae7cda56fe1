package io.rutile.txn.usage;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.resourceusageagent.GroupTagRecord;
import io.rutile.proto.resourceusageagent.GroupTagRecordItem;
import io.rutile.proto.resourceusageagent.ResourceUsageRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Collects Top SQL data: CPU time and key counts by resource group tag, which TiDB derives from a
 * statement and its plan. Each sampling window keeps its most expensive tags and merges the rest
 * into the empty tag. Nothing is recorded without a subscriber.
 *
 * <p>Thread-safe. Requests touch only the concurrent map of the open window; the monitor guards the
 * rest.
 */
public final class TopSql {
  private static final ByteString OTHERS = ByteString.EMPTY;
  private static final int MAX_SUBSCRIBERS = 10;
  private static final int MAX_WINDOW_TAGS = 10_000;
  private static final int MAX_TAG_BYTES = 512;

  /** A report that has grown to this many items is sent early. */
  private static final int MAX_REPORT_ITEMS = 20_000;

  /** Section {@code [resource-metering]}. */
  @Section("resource-metering")
  public record Settings(
      @Setting(
              key = "report-receiver-interval",
              about = "Interval between Top SQL reports.",
              byDefault = "1m",
              min = "500ms",
              online = true)
          Duration reportInterval,
      @Setting(
              key = "max-resource-groups",
              about =
                  "Number of statements that Top SQL reports separately in each sampling window.",
              byDefault = "100",
              min = "0",
              max = "5000",
              online = true)
          int tagsMax,
      @Setting(
              about = "Length of a Top SQL sampling window.",
              byDefault = "1s",
              min = "100ms",
              online = true)
          Duration precision) {}

  private record Usage(long cpuNanos, long readKeys, long writtenKeys) {
    Usage plus(Usage other) {
      return new Usage(
          cpuNanos + other.cpuNanos, readKeys + other.readKeys, writtenKeys + other.writtenKeys);
    }
  }

  private record Tagged(ByteString tag, Usage usage) {}

  private final Clock clock;
  private final Timers timers;
  private final Map<ByteString, Usage> window = new ConcurrentHashMap<>();
  private final Set<Consumer<List<ResourceUsageRecord>>> subscribers = new HashSet<>();
  private final Map<ByteString, GroupTagRecord.Builder> report = new LinkedHashMap<>();
  private volatile boolean recording;
  private volatile Settings settings = ConfigRecords.defaults(Settings.class);
  private int reportItems;
  private long reportStartNanos;
  private long windowStartMillis;

  public TopSql(Clock clock, Timers timers) {
    this.clock = clock;
    this.timers = timers;
  }

  public void setSettings(Settings changed) {
    settings = changed;
  }

  /**
   * @param subscriber gets each report on the timer thread, and must not block
   * @return false if there are too many subscribers already
   */
  public synchronized boolean subscribe(Consumer<List<ResourceUsageRecord>> subscriber) {
    if (subscribers.size() == MAX_SUBSCRIBERS) {
      return false;
    }
    subscribers.add(subscriber);
    if (!recording) {
      window.clear();
      recording = true;
      reportStartNanos = clock.monotonicNanos();
      openWindow();
    }
    return true;
  }

  public synchronized void unsubscribe(Consumer<List<ResourceUsageRecord>> subscriber) {
    subscribers.remove(subscriber);
  }

  void record(Context context, long cpuNanos, long readKeys, long writtenKeys) {
    if (!recording || context.getResourceGroupTag().isEmpty()) {
      return;
    }
    ByteString tag = context.getResourceGroupTag();
    Usage usage = new Usage(cpuNanos, readKeys, writtenKeys);
    if (window.computeIfPresent(tag, (_, sum) -> sum.plus(usage)) == null) {
      boolean fits = window.size() < MAX_WINDOW_TAGS && tag.size() <= MAX_TAG_BYTES;
      // Copy the tag, because it may be a view that retains a whole batch of requests.
      window.merge(fits ? ByteString.copyFrom(tag.toByteArray()) : OTHERS, usage, Usage::plus);
    }
  }

  private void openWindow() {
    windowStartMillis = clock.wallMillis();
    timers.after(settings.precision().toNanos(), this::closeWindow);
  }

  private synchronized void closeWindow() {
    drainWindow();
    long now = clock.monotonicNanos();
    recording = !subscribers.isEmpty();
    if (!recording
        || reportItems >= MAX_REPORT_ITEMS
        || now - reportStartNanos >= settings.reportInterval().toNanos()) {
      sendReport();
      reportStartNanos = now;
    }
    if (recording) {
      openWindow();
    }
  }

  private void drainWindow() {
    Usage others = window.remove(OTHERS);
    List<Tagged> tags = new ArrayList<>();
    for (ByteString tag : List.copyOf(window.keySet())) {
      if (!tag.isEmpty()) {
        tags.add(new Tagged(tag, Objects.requireNonNull(window.remove(tag))));
      }
    }
    tags.sort(Comparator.comparingLong((Tagged tagged) -> tagged.usage().cpuNanos()).reversed());
    int kept = Math.min(tags.size(), settings.tagsMax());
    tags.subList(0, kept).forEach(tagged -> addItem(tagged.tag(), tagged.usage()));
    for (Tagged overflow : tags.subList(kept, tags.size())) {
      others = others == null ? overflow.usage() : others.plus(overflow.usage());
    }
    if (others != null) {
      addItem(OTHERS, others);
    }
  }

  private void addItem(ByteString tag, Usage usage) {
    report
        .computeIfAbsent(tag, _ -> GroupTagRecord.newBuilder().setResourceGroupTag(tag))
        .addItems(
            GroupTagRecordItem.newBuilder()
                .setTimestampSec(TimeUnit.MILLISECONDS.toSeconds(windowStartMillis))
                .setCpuTimeMs(saturated(Math.round(usage.cpuNanos() / 1e6)))
                .setReadKeys(saturated(usage.readKeys()))
                .setWriteKeys(saturated(usage.writtenKeys())));
    reportItems++;
  }

  private static int saturated(long count) {
    return Math.clamp(count, 0, Integer.MAX_VALUE);
  }

  private void sendReport() {
    List<ResourceUsageRecord> records =
        report.values().stream()
            .map(record -> ResourceUsageRecord.newBuilder().setRecord(record).build())
            .toList();
    report.clear();
    reportItems = 0;
    if (!records.isEmpty()) {
      List.copyOf(subscribers).forEach(subscriber -> subscriber.accept(records));
    }
  }
}
