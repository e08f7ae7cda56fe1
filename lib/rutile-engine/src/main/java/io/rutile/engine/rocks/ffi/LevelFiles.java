package io.rutile.engine.rocks.ffi;

import static io.rutile.engine.rocks.ffi.Symbols.function;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The files of a level that overlap a range, in key order except in L0. It uses the C API, since
 * the Java API can only list all of a CF's files, of which a store has many thousands.
 */
public final class LevelFiles {
  private static final FunctionDescriptor ACTION = FunctionDescriptor.ofVoid(JAVA_LONG);
  private static final FunctionDescriptor GETTER = FunctionDescriptor.of(JAVA_LONG, JAVA_LONG);
  private static final FunctionDescriptor ELEMENT =
      FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG);
  private static final FunctionDescriptor BOUND =
      FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG, JAVA_LONG);

  private static final MethodHandle NEW_OPTIONS =
      function("column_family_metadata_options_create", FunctionDescriptor.of(JAVA_LONG));
  private static final MethodHandle SET_START =
      function("column_family_metadata_options_set_start_key", BOUND);
  private static final MethodHandle SET_END =
      function("column_family_metadata_options_set_end_key", BOUND);
  private static final MethodHandle SET_LEVEL =
      function(
          "column_family_metadata_options_set_level",
          FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_INT));
  private static final MethodHandle FREE_OPTIONS =
      function("column_family_metadata_options_destroy", ACTION);
  private static final MethodHandle NEW_METADATA =
      function(
          "get_column_family_metadata_cf_with_options",
          FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle FREE_METADATA =
      function("column_family_metadata_destroy", ACTION);
  private static final MethodHandle LEVELS =
      function("column_family_metadata_get_level_count", GETTER);
  private static final MethodHandle NEW_LEVEL =
      function("column_family_metadata_get_level_metadata", ELEMENT);
  private static final MethodHandle FREE_LEVEL = function("level_metadata_destroy", ACTION);
  private static final MethodHandle LEVEL_NUMBER =
      function("level_metadata_get_level", FunctionDescriptor.of(JAVA_INT, JAVA_LONG));
  private static final MethodHandle FILES = function("level_metadata_get_file_count", GETTER);
  private static final MethodHandle NEW_FILE =
      function("level_metadata_get_sst_file_metadata", ELEMENT);
  private static final MethodHandle FREE_FILE = function("sst_file_metadata_destroy", ACTION);
  private static final MethodHandle NEW_NAME =
      function("sst_file_metadata_get_relative_filename", GETTER);
  private static final MethodHandle FREE = function("free", ACTION);
  private static final MethodHandle NEW_SMALLEST =
      function("sst_file_metadata_get_smallestkey", ELEMENT);
  private static final MethodHandle NEW_LARGEST =
      function("sst_file_metadata_get_largestkey", ELEMENT);

  private static final int MAX_NAME_LENGTH = 64;
  private static final int ALL_LEVELS = -1;

  /** A file's name, without directory, and its first and last key. */
  public record Sst(String name, byte[] smallest, byte[] largest) {
    /** An empty {@code upper} means unbounded. */
    public boolean overlaps(byte[] lower, byte[] upper) {
      return !isBefore(largest, lower) && (upper.length == 0 || isBefore(smallest, upper));
    }

    public boolean isWithin(byte[] lower, byte[] upper) {
      return !isBefore(smallest, lower) && (upper.length == 0 || isBefore(largest, upper));
    }
  }

  private final int level;

  /** File names, without the directory. */
  private final List<String> names = new ArrayList<>();

  private final List<byte[]> smallest = new ArrayList<>();
  private final List<byte[]> largest = new ArrayList<>();

  private LevelFiles(int level) {
    this.level = level;
  }

  /**
   * Returns the files that overlap [lower, upper), grouped into sorted runs. Below L0, files are
   * disjoint only by internal key: adjacent files can share a user key, and the first then has the
   * newer entry. A new run starts at such a boundary.
   *
   * @param upper the exclusive upper bound; empty for none
   */
  public List<List<String>> runs(byte[] lower, byte[] upper) {
    List<List<String>> runs = new ArrayList<>();
    int first = 0;
    while (first < names.size() && isBefore(largest.get(first), lower)) {
      first++;
    }
    int end = names.size();
    while (end > first && upper.length > 0 && !isBefore(smallest.get(end - 1), upper)) {
      end--;
    }
    if (level > 0) {
      for (int file = first + 1; file < end; file++) {
        if (!isBefore(largest.get(file - 1), smallest.get(file))) {
          runs.add(names.subList(first, file));
          first = file;
        }
      }
      if (first < end) {
        runs.add(names.subList(first, end));
      }
      return runs;
    }
    for (int file = first; file < end; file++) {
      if (!isBefore(largest.get(file), lower)
          && (upper.length == 0 || isBefore(smallest.get(file), upper))) {
        runs.add(names.subList(file, file + 1));
      }
    }
    return runs;
  }

  /**
   * Returns all listed files. In L0, these include files that overlap another listed file but not
   * the range itself.
   */
  public List<Sst> files() {
    return IntStream.range(0, names.size())
        .mapToObj(i -> new Sst(names.get(i), smallest.get(i), largest.get(i)))
        .toList();
  }

  private static boolean isBefore(byte[] key, byte[] other) {
    return Arrays.compareUnsigned(key, other) < 0;
  }

  /** Whether this is L0, whose files may overlap and are not ordered by age. */
  public boolean isUnordered() {
    return level == 0;
  }

  /**
   * Lists the levels with files that overlap [lower, upper), newest first. The database and the CF
   * are given by their native handles, and an empty {@code upper} means unbounded.
   */
  public static List<LevelFiles> list(long database, long cfHandle, byte[] lower, byte[] upper) {
    return list(database, cfHandle, ALL_LEVELS, lower, upper);
  }

  /** Like {@link #list(long, long, byte[], byte[])}, for one level. */
  public static List<LevelFiles> list(
      long database, long cfHandle, int onlyLevel, byte[] lower, byte[] upper) {
    try (OffHeapBuffer start = new OffHeapBuffer();
        OffHeapBuffer end = new OffHeapBuffer();
        OffHeapBuffer handles = new OffHeapBuffer()) {
      // The C API's database and CF types are structs that hold these handles.
      OffHeap.putLong(handles.address(), database);
      OffHeap.putLong(handles.address() + 2 * Long.BYTES, cfHandle);
      long options = (long) NEW_OPTIONS.invokeExact();
      SET_LEVEL.invokeExact(options, onlyLevel);
      SET_START.invokeExact(options, start.set(lower), (long) lower.length);
      if (upper.length > 0) {
        SET_END.invokeExact(options, end.set(upper), (long) upper.length);
      }
      long metadata =
          (long)
              NEW_METADATA.invokeExact(
                  handles.address(), handles.address() + 2 * Long.BYTES, options);
      FREE_OPTIONS.invokeExact(options);
      List<LevelFiles> levels = new ArrayList<>();
      long count = (long) LEVELS.invokeExact(metadata);
      for (long i = 0; i < count; i++) {
        long level = (long) NEW_LEVEL.invokeExact(metadata, i);
        LevelFiles files = new LevelFiles((int) LEVEL_NUMBER.invokeExact(level));
        files.addAll(level, handles.address());
        levels.add(files);
        FREE_LEVEL.invokeExact(level);
      }
      FREE_METADATA.invokeExact(metadata);
      return levels;
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  private void addAll(long level, long lengthAddress) throws Throwable {
    long count = (long) FILES.invokeExact(level);
    for (long i = 0; i < count; i++) {
      long file = (long) NEW_FILE.invokeExact(level, i);
      long name = (long) NEW_NAME.invokeExact(file);
      names.add(readCString(name));
      FREE.invokeExact(name);
      smallest.add(
          copyAndFree((long) NEW_SMALLEST.invokeExact(file, lengthAddress), lengthAddress));
      largest.add(copyAndFree((long) NEW_LARGEST.invokeExact(file, lengthAddress), lengthAddress));
      FREE_FILE.invokeExact(file);
    }
  }

  /** Copies and frees what the C API has allocated. */
  private static byte[] copyAndFree(long address, long lengthAddress) throws Throwable {
    byte[] bytes = OffHeap.toArray(address, (int) OffHeap.getLong(lengthAddress));
    FREE.invokeExact(address);
    return bytes;
  }

  private static String readCString(long address) {
    int length = 0;
    while (length < MAX_NAME_LENGTH && OffHeap.getByte(address + length) != 0) {
      length++;
    }
    return new String(OffHeap.toArray(address, length), StandardCharsets.US_ASCII);
  }
}
