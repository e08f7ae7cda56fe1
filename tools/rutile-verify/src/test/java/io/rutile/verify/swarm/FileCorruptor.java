package io.rutile.verify.swarm;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.rutile.client.Bytes;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** Ways to corrupt a server's files. */
final class FileCorruptor {
  private static final int SECTOR_BYTES = 4096;

  /** Kinds of files, by their paths within a data directory. */
  enum Target {
    SST(3, "db/\\d+\\.sst"),
    BLOB(4, "db/\\d+\\.blob"),
    WAL(2, "db/\\d+\\.log"),
    MANIFEST(2, "db/MANIFEST-\\d+"),
    RAFT_LOG(3, "raft-engine/\\d+\\.raftlog"),
    ENGINE_OTHER(2, "db/(CURRENT|IDENTITY|RUTILE|SYNCED(-WAL)?|OPTIONS-\\d+)"),
    STORE_OTHER(1, "generation|pd-metadata|encryption\\.keys|raft-engine/SYNCED"),
    PD_RAFT_LOG(2, "pd/raft/\\d+\\.raftlog"),
    PD_SNAPSHOT(1, "pd/snapshot"),
    PD_IDENTITY(1, "pd/identity"),
    PD_OTHER(1, "pd/(region-meta|raft/SYNCED)");

    private final int weight;
    private final String paths;

    Target(int weight, String paths) {
      this.weight = weight;
      this.paths = paths;
    }

    /** Whether the file holds rows. Only those files are read while a server runs. */
    boolean containsRows() {
      return this == SST || this == BLOB;
    }

    List<Path> files(Path data) {
      return Stream.of("", "db", "raft-engine", "pd", "pd/raft")
          .flatMap(directory -> Stream.ofNullable(data.resolve(directory).toFile().listFiles()))
          .flatMap(Stream::of)
          .map(File::toPath)
          .filter(file -> data.relativize(file).toString().matches(paths))
          .sorted()
          .toList();
    }

    static Target pickRandom(Path data, SplittableRandom random) {
      List<Target> weighted = new ArrayList<>();
      for (Target target : values()) {
        weighted.addAll(Collections.nCopies(target.weight, target));
      }
      Collections.shuffle(weighted, random);
      return weighted.stream()
          .filter(target -> !target.files(data).isEmpty())
          .findFirst()
          .orElseThrow();
    }
  }

  enum Mode {
    FLIP,
    ZERO,
    TRUNCATE,
    DELETE
  }

  /** A corruption that was injected into a file, with the file's original contents. */
  record CorruptedFile(Mode mode, Path file, int offset, ByteString original) {
    @Override
    public String toString() {
      return mode + " " + file + " at " + offset + " of " + original.size();
    }
  }

  private FileCorruptor() {}

  /**
   * Corrupts a random file of the given kind. Returns empty if the server has deleted all those
   * files meanwhile.
   */
  static Optional<CorruptedFile> corruptRandomFile(
      Path data, Target target, SplittableRandom random) throws IOException {
    Mode mode = Mode.values()[random.nextInt(Mode.values().length)];
    List<Path> files = new ArrayList<>(target.files(data));
    Collections.shuffle(files, random);
    return corruptFirst(files, mode, contents -> usedOffset(contents, random));
  }

  /** Flips a bit of a value in its SST file. Returns empty if no SST holds it. */
  static Optional<CorruptedFile> corruptValue(Path data, Bytes value) throws IOException {
    String needle = new String(value.toByteArray(), value.size() / 2, 16, ISO_8859_1);
    return corruptFirst(
        Target.SST.files(data),
        Mode.FLIP,
        contents -> new String(contents, ISO_8859_1).indexOf(needle));
  }

  private static Optional<CorruptedFile> corruptFirst(
      List<Path> files, Mode mode, ToIntFunction<byte[]> locate) throws IOException {
    for (Path path : files) {
      try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
        byte[] contents = Files.readAllBytes(path);
        int offset = locate.applyAsInt(contents);
        if (offset < 0) {
          continue;
        }
        int left = contents.length - offset;
        switch (mode) {
          case FLIP ->
              file.write(
                  ByteBuffer.wrap(new byte[] {(byte) (left == 0 ? 4 : contents[offset] ^ 4)}),
                  offset);
          case ZERO -> file.write(ByteBuffer.allocate(Math.min(SECTOR_BYTES, left)), offset);
          case TRUNCATE -> file.truncate(offset);
          case DELETE -> Files.delete(path);
        }
        return Optional.of(new CorruptedFile(mode, path, offset, ByteString.copyFrom(contents)));
      } catch (NoSuchFileException e) {
        // A compaction has deleted the file.
      }
    }
    return Optional.empty();
  }

  /**
   * Picks an offset before the preallocated zeros. It is often near the end of the data, where a
   * torn write would be.
   */
  private static int usedOffset(byte[] contents, SplittableRandom random) {
    int used = contents.length;
    while (used > 0 && contents[used - 1] == 0) {
      used--;
    }
    int from = random.nextInt(4) == 0 ? Math.max(0, used - 100) : 0;
    return random.nextInt(from, Math.max(1, used));
  }
}
