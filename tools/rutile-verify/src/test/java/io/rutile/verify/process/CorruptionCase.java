package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * One case of the {@link CorruptionCampaignTest}, which follows from the seed and its number.
 *
 * @param server the index of the store or PD member
 * @param running whether the file is corrupted under the running server, or after a kill
 * @param choices seeds the choice of the file and the offset
 */
record CorruptionCase(
    int number, Target target, Fault fault, int server, boolean running, long choices) {
  static final int SERVERS = 3;
  private static final int SECTOR_BYTES = 4096;

  /** Kinds of files, by their paths within a server's data directory. */
  enum Target {
    SST(4, "db/\\d+\\.sst"),
    BLOB(2, "db/\\d+\\.blob"),
    WAL(2, "db/\\d+\\.log"),
    MANIFEST(2, "db/MANIFEST-\\d+"),
    RAFT_LOG(3, "raft-engine/\\d+\\.raftlog"),
    ENGINE_OTHER(2, "db/(CURRENT|IDENTITY|RUTILE|SYNCED|OPTIONS-\\d+)"),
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

    boolean isPd() {
      return paths.startsWith("pd/");
    }
  }

  enum Fault {
    FLIP,
    ZERO,
    TRUNCATE,
    DELETE
  }

  /** A file that was corrupted, and what it held. */
  record Hit(Path file, int offset, ByteString original) {}

  static CorruptionCase of(long seed, int number) {
    SplittableRandom random = new SplittableRandom(new SplittableRandom(seed).nextLong() + number);
    List<Target> weighted =
        Stream.of(Target.values())
            .flatMap(kind -> Collections.nCopies(kind.weight, kind).stream())
            .toList();
    Target target = weighted.get(random.nextInt(weighted.size()));
    Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
    // Only data files are read while a server runs.
    boolean running = (target == Target.SST || target == Target.BLOB) && random.nextBoolean();
    return new CorruptionCase(
        number, target, fault, random.nextInt(SERVERS), running, random.nextLong());
  }

  /** The files that this case may hit. */
  List<Path> files(Path data) {
    List<Path> files = new ArrayList<>();
    for (String directory :
        target.isPd() ? List.of("pd", "pd/raft") : List.of("", "db", "raft-engine")) {
      try (Stream<Path> all = Files.list(data.resolve(directory))) {
        all.filter(file -> data.relativize(file).toString().matches(target.paths))
            .sorted()
            .forEach(files::add);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return files;
  }

  /** Chooses again if a compaction deletes the file first. */
  Hit corrupt(Path data) throws IOException {
    SplittableRandom random = new SplittableRandom(choices);
    while (true) {
      List<Path> files = files(data);
      assertThat(files).as("%s files in %s", target, data).isNotEmpty();
      Path file = files.get(random.nextInt(files.size()));
      try {
        byte[] contents = Files.readAllBytes(file);
        int offset = usedOffset(contents, random);
        apply(file, contents, offset);
        return new Hit(file, offset, ByteString.copyFrom(contents));
      } catch (NoSuchFileException e) {
        System.out.println(file + " was compacted away");
      }
    }
  }

  /** Before the zeros of preallocation, and often near the end, where a torn write would be. */
  private static int usedOffset(byte[] contents, SplittableRandom random) {
    int used = contents.length;
    while (used > 0 && contents[used - 1] == 0) {
      used--;
    }
    int from = random.nextInt(4) == 0 ? Math.max(0, used - 100) : 0;
    return random.nextInt(from, Math.max(1, used));
  }

  private void apply(Path path, byte[] contents, int offset) throws IOException {
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
      int left = contents.length - offset;
      switch (fault) {
        case FLIP ->
            file.write(
                ByteBuffer.wrap(new byte[] {(byte) (left == 0 ? 4 : contents[offset] ^ 4)}),
                offset);
        case ZERO -> file.write(ByteBuffer.allocate(Math.min(SECTOR_BYTES, left)), offset);
        case TRUNCATE -> file.truncate(offset);
        case DELETE -> Files.delete(path);
      }
    }
  }
}
