package io.rutile.base.flight;

import jdk.jfr.Category;
import jdk.jfr.DataAmount;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.Throttle;
import jdk.jfr.Timespan;

/**
 * A store's Flight Recorder events. Work that begins and ends on one thread is timed with {@code
 * begin()} and {@code commit()}. Work that spans threads is reported when it ends, with its
 * duration in a field. Frequent events are sampled.
 */
@SuppressWarnings("UnusedVariable") // Flight Recorder reads the fields of events.
public final class FlightEvents {
  private FlightEvents() {}

  /** A client request, timed from arrival to response. */
  @Name("rutile.Request")
  @Label("Request")
  @Description("A client request was served")
  @Category("Rutile")
  @StackTrace(false)
  @Throttle("1000/s")
  private static final class Request extends Event {
    @Label("Type")
    String type = "";

    @Label("Took")
    @Timespan(Timespan.NANOSECONDS)
    long took;

    @Label("Failed")
    boolean failed;
  }

  public static void recordRequest(String type, long nanos, boolean failed) {
    Request event = new Request();
    if (event.shouldCommit()) {
      event.type = type;
      event.took = nanos;
      event.failed = failed;
      event.commit();
    }
  }

  /** A write, timed from proposal to commit. */
  @Name("rutile.RaftCommit")
  @Label("Raft Commit")
  @Description("A write was replicated to a quorum")
  @Category("Rutile")
  @StackTrace(false)
  @Throttle("1000/s")
  private static final class RaftCommit extends Event {
    @Label("Region")
    long region;

    @Label("Took")
    @Timespan(Timespan.NANOSECONDS)
    long took;
  }

  public static void recordRaftCommit(long region, long nanos) {
    RaftCommit event = new RaftCommit();
    if (event.shouldCommit()) {
      event.region = region;
      event.took = nanos;
      event.commit();
    }
  }

  /** A write of the Raft log, which all regions share, with its fsync if it needs one. */
  @Name("rutile.LogSync")
  @Label("Log Sync")
  @Description("A batch of entries was written to the Raft log and synced")
  @Category("Rutile")
  @StackTrace(false)
  @Throttle("1000/s")
  public static final class LogSync extends Event {
    @Label("Bytes")
    @DataAmount
    public long bytes;
  }

  /** The write of committed entries to the engine. */
  @Name("rutile.Apply")
  @Label("Apply")
  @Description("Committed entries were written to the engine")
  @Category("Rutile")
  @StackTrace(false)
  @Throttle("1000/s")
  public static final class Apply extends Event {}

  /** An engine compaction. */
  @Name("rutile.Compaction")
  @Label("Compaction")
  @Description("The engine compacted SST files from one level into another")
  @Category("Rutile")
  @StackTrace(false)
  private static final class Compaction extends Event {
    @Label("Column Family")
    String family = "";

    @Label("From Level")
    int fromLevel;

    @Label("To Level")
    int toLevel;

    @Label("Took")
    @Timespan(Timespan.NANOSECONDS)
    long took;

    @Label("Read")
    @DataAmount
    long read;

    @Label("Written")
    @DataAmount
    long written;
  }

  public static void recordCompaction(
      String cf, int fromLevel, int toLevel, long nanos, long readBytes, long writtenBytes) {
    Compaction event = new Compaction();
    if (event.shouldCommit()) {
      event.family = cf;
      event.fromLevel = fromLevel;
      event.toLevel = toLevel;
      event.took = nanos;
      event.read = readBytes;
      event.written = writtenBytes;
      event.commit();
    }
  }

  /** The generation or application of a region snapshot. */
  @Name("rutile.Snapshot")
  @Label("Snapshot")
  @Description("A region snapshot was generated or applied")
  @Category("Rutile")
  @StackTrace(false)
  public static final class Snapshot extends Event {
    @Label("Region")
    public long region;

    @Label("Installed")
    @Description("True if the snapshot was applied, false if it was generated")
    public boolean installed;
  }

  /** A region split. */
  @Name("rutile.Split")
  @Label("Split")
  @Description("A region was split")
  @Category("Rutile")
  @StackTrace(false)
  private static final class Split extends Event {
    @Label("Region")
    long region;

    @Label("Parts")
    int parts;
  }

  /** Records that a local peer has applied a split. */
  public static void recordSplit(long region, int regionCount) {
    Split event = new Split();
    event.region = region;
    event.parts = regionCount;
    event.commit();
  }

  /** A region merge. */
  @Name("rutile.Merge")
  @Label("Merge")
  @Description("A region was merged into an adjacent region")
  @Category("Rutile")
  @StackTrace(false)
  private static final class Merge extends Event {
    @Label("Region")
    long region;

    @Label("Source")
    @Description("The source region of the merge")
    long source;
  }

  /** Records that a local peer has applied a merge. */
  public static void recordMerge(long region, long source) {
    Merge event = new Merge();
    event.region = region;
    event.source = source;
    event.commit();
  }
}
