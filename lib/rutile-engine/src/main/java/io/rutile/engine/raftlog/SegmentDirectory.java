package io.rutile.engine.raftlog;

import io.rutile.base.file.Directories;
import io.rutile.base.file.MarkFile;
import io.rutile.engine.crypt.FileKeys;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The files of one Raft log: {@code LOCK}, a {@link MarkFile} that records the sequence number of
 * the last synced write, segments {@code <id>.raftlog} with consecutive IDs, and retired files
 * {@code <id>.recycled} that await reuse.
 *
 * <p>A file gets a segment's name only after its header is durable, and each rename is durable
 * before the next begins, so the IDs are still consecutive after any crash. Owned by the log
 * writer.
 */
final class SegmentDirectory {
  private static final Pattern SEGMENT = Pattern.compile("(\\d{20})\\.raftlog");
  private static final Pattern RECYCLED = Pattern.compile("(\\d{20})\\.recycled");
  private static final String NEW_SEGMENT = "fresh.tmp";

  /** Enough for the files that a busy log frees and reuses between two purges. */
  private static final int MAX_RECYCLED_FILES = 8;

  /**
   * A recycled file is deleted once this many consecutive purges have each found at least two
   * unused files.
   */
  static final int IDLE_PURGES_BEFORE_SHRINK = 8;

  private final Path path;
  private final RaftLogConfig config;
  private final DirectoryLock lock;
  private final MarkFile syncedMark;
  private final @Nullable FileKeys keys;
  private final Deque<Path> recycled = new ConcurrentLinkedDeque<>();
  private int idlePurges;

  private SegmentDirectory(
      Path path, RaftLogConfig config, DirectoryLock lock, @Nullable FileKeys keys) {
    this.path = path;
    this.config = config;
    this.lock = lock;
    this.syncedMark = markFileIn(path);
    this.keys = keys;
  }

  /**
   * Locks the directory, creating it if necessary.
   *
   * @param keys the encryption keys; null for unencrypted files
   */
  static SegmentDirectory lock(Path path, RaftLogConfig config, @Nullable FileKeys keys)
      throws IOException {
    Files.createDirectories(path);
    if (!hasSegments(path)) {
      // Syncing a segment does not make the directory's own name durable.
      Directories.force(Objects.requireNonNull(path.toAbsolutePath().getParent()));
    }
    return new SegmentDirectory(path, config, DirectoryLock.acquire(path), keys);
  }

  private static boolean hasSegments(Path path) throws IOException {
    if (Files.notExists(path)) {
      return false;
    }
    try (Stream<Path> files = Files.list(path)) {
      return files.anyMatch(file -> isSegment(file.getFileName().toString()));
    }
  }

  /** Whether the directory has segments, or a mark file that records a synced write. */
  static boolean hasLog(Path path) throws IOException {
    return hasSegments(path) || markFileIn(path).read().isPresent();
  }

  private static MarkFile markFileIn(Path path) {
    return new MarkFile(path, 1);
  }

  /** The file that records the sequence number of the last write known to be durable. */
  MarkFile syncedMark() {
    return syncedMark;
  }

  static boolean isSegment(String name) {
    return SEGMENT.matcher(name).matches();
  }

  Path path() {
    return path;
  }

  /** May be called from any thread. */
  int recycledCount() {
    return recycled.size();
  }

  private int maxRecycledFiles() {
    return config.recycle() ? MAX_RECYCLED_FILES : 0;
  }

  /** Opens the segments in ascending order and remembers the recycled files. */
  List<Segment> openSegments() throws IOException {
    List<Long> ids = new ArrayList<>();
    List<Path> retired = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path)) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        Matcher segment = SEGMENT.matcher(name);
        if (segment.matches()) {
          ids.add(Long.valueOf(segment.group(1)));
        } else if (RECYCLED.matcher(name).matches()) {
          retired.add(file);
        }
      }
    }
    Collections.sort(retired);
    for (Path file : retired) {
      if (ids.isEmpty()) {
        // A new log reuses the old log's segment IDs, so the file's stale frames would look valid.
        Files.delete(file);
      } else {
        keepOrDelete(file);
      }
    }
    Collections.sort(ids);
    List<Segment> segments = new ArrayList<>();
    try {
      for (long id : ids) {
        segments.add(openSegment(id));
      }
      return segments;
    } catch (RuntimeException | IOException e) {
      for (Segment segment : segments) {
        segment.close();
      }
      throw e;
    }
  }

  private Segment openSegment(long id) throws IOException {
    Path file = path.resolve(segmentName(id));
    SegmentFile segmentFile = SegmentFile.open(file, keys);
    try {
      if (segmentFile.size() < Segment.HEADER_BYTES) {
        throw Segment.corrupt(file, 0, "the file is too short for a header");
      }
      byte[] header = new byte[Segment.HEADER_BYTES];
      segmentFile.read(header, 0);
      Segment.Header decoded = Segment.Header.decode(file, header);
      if (decoded.id() != id) {
        throw Segment.corrupt(
            file, 0, "file name does not match the header's segment ID " + decoded.id());
      }
      return new Segment(file, segmentFile, decoded, config.targetFileSizeBytes());
    } catch (RuntimeException | IOException e) {
      segmentFile.close();
      throw e;
    }
  }

  /** Creates a segment, reusing a recycled file if there is one. */
  Segment create(Segment.Header header) throws IOException {
    Path target = path.resolve(segmentName(header.id()));
    Path source = recycled.isEmpty() ? path.resolve(NEW_SEGMENT) : recycled.peekFirst();
    if (recycled.isEmpty()) {
      Files.deleteIfExists(source);
    }
    try (SegmentFile file = SegmentFile.create(source, keys)) {
      file.write(header.encode(), 0);
      file.force();
    }
    Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
    recycled.pollFirst();
    if (recycled.size() <= 1) {
      idlePurges = 0;
    }
    Directories.force(path);
    return new Segment(
        target, SegmentFile.open(target, keys), header, config.targetFileSizeBytes());
  }

  /**
   * Removes an obsolete segment from the log.
   *
   * @return its file, for the caller to delete; null if the file is kept for recycling
   */
  @Nullable Path retire(Segment segment) throws IOException {
    segment.close();
    Path file = path.resolve(String.format(Locale.ROOT, "%020d.recycled", segment.id));
    Files.move(segment.path, file, StandardCopyOption.ATOMIC_MOVE);
    Directories.force(path);
    if (recycled.size() >= maxRecycledFiles() || !isReusable(file)) {
      return file;
    }
    recycled.addLast(file);
    return null;
  }

  /**
   * Called once per purge. Returns a recycled file that the write rate does not need, if any, for
   * the caller to delete.
   */
  @Nullable Path takeSurplus() {
    if (recycled.size() <= 1) {
      idlePurges = 0;
      return null;
    }
    return ++idlePurges >= IDLE_PURGES_BEFORE_SHRINK ? recycled.removeLast() : null;
  }

  /** Removes a recycled file from the pool, if there is one, for the caller to delete. */
  @Nullable Path takeRecycled() {
    return recycled.pollLast();
  }

  void close() throws IOException {
    syncedMark.close();
    lock.close();
  }

  static String segmentName(long id) {
    return String.format(Locale.ROOT, "%020d.raftlog", id);
  }

  /**
   * Keeps a retired file for recycling, or deletes it. A file written before encryption was turned
   * on is deleted, since it would keep plaintext entries on disk.
   */
  private void keepOrDelete(Path file) throws IOException {
    if (recycled.size() < maxRecycledFiles()
        && isReusable(file)
        && FileKeys.isEncrypted(file) == (keys != null)) {
      recycled.addLast(file);
    } else {
      Files.delete(file);
    }
  }

  private boolean isReusable(Path file) throws IOException {
    long contentBytes = Files.size(file) - (keys == null ? 0 : FileKeys.HEADER_BYTES);
    return contentBytes <= config.targetFileSizeBytes();
  }
}
