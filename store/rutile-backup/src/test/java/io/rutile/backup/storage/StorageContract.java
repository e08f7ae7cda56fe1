package io.rutile.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.FirstSeed;
import io.rutile.proto.backup.StorageBackend;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** The behaviour required of every backend. {@link RemoteStorageContract} adds network faults. */
abstract class StorageContract {
  /** Large enough to need three S3 parts or three Azure blocks. */
  static final int LARGE_BYTES = 2 * (int) Storages.PART_BYTES + 17;

  @TempDir Path directory;
  ObjectStorage storage;

  /** An empty storage, which no other prefix overlaps. */
  abstract StorageBackend backend(String prefix) throws Exception;

  /** A storage whose bucket or directory does not exist. */
  abstract StorageBackend missingBackend() throws Exception;

  @BeforeEach
  void open(TestInfo test) throws Exception {
    storage = openWithShortBackoff(backend(test.getTestMethod().orElseThrow().getName()));
  }

  static ObjectStorage openWithShortBackoff(StorageBackend backend) {
    Retries retries =
        new Retries(
            Retries.DEFAULT.attempts(),
            Duration.ofMillis(2),
            Duration.ofMillis(10),
            Retries.DEFAULT.stallTimeout());
    return Storages.open(backend, Storages.PART_BYTES, retries);
  }

  @AfterEach
  void close() {
    storage.close();
  }

  static byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    new Random(FirstSeed.get()).nextBytes(bytes);
    return bytes;
  }

  static void assertSameBytes(byte[] actual, byte[] expected) {
    assertThat(Arrays.mismatch(actual, expected))
        .as("first difference, seed %d", FirstSeed.get())
        .isEqualTo(-1);
  }

  static byte[] drain(InputStream stream) throws IOException {
    try (stream) {
      return stream.readAllBytes();
    }
  }

  Path file(byte[] content) throws IOException {
    return Files.write(Files.createTempFile(directory, "upload", null), content);
  }

  private static void assertNotFound(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StorageException.class, e -> assertThat(e.isNotFound()).as(e.description()).isTrue());
  }

  @Test
  void anObjectIsReplacedAndDeleted() {
    storage.write("meta", new byte[] {1, 2, 3});
    storage.write("meta", new byte[] {4, 5});
    assertThat(storage.exists("meta")).isTrue();
    assertThat(storage.size("meta")).isEqualTo(2);
    assertThat(storage.read("meta")).containsExactly(4, 5);
    storage.delete("meta");
    storage.delete("meta");
    assertThat(storage.exists("meta")).isFalse();
    assertThat(storage.list("")).isEmpty();
  }

  @Test
  void anObjectMayBeEmpty() throws IOException {
    storage.write("array", new byte[0]);
    storage.write("file", file(new byte[0]));
    for (String name : List.of("array", "file")) {
      assertThat(storage.size(name)).isZero();
      assertThat(storage.read(name)).isEmpty();
      assertThat(drain(storage.read(name, 0))).isEmpty();
    }
  }

  @Test
  void aLargeObjectIsReadWholeAndInRanges() throws IOException {
    byte[] large = randomBytes(LARGE_BYTES);
    storage.write("1/large.sst", file(large));
    assertThat(storage.size("1/large.sst")).isEqualTo(LARGE_BYTES);
    assertSameBytes(drain(storage.read("1/large.sst", 0)), large);
    int end = LARGE_BYTES - 5;
    assertSameBytes(
        drain(storage.read("1/large.sst", end)), Arrays.copyOfRange(large, end, end + 5));
    assertSameBytes(
        drain(storage.read("1/large.sst", end, 100)), Arrays.copyOfRange(large, end, end + 5));
    assertSameBytes(drain(storage.read("1/large.sst", 0, 1)), Arrays.copyOf(large, 1));
    assertSameBytes(
        drain(storage.read("1/large.sst", 3, end - 3)), Arrays.copyOfRange(large, 3, end));
    assertThat(drain(storage.read("1/large.sst", 3, 0))).isEmpty();
  }

  @Test
  void aListingIsCompleteSortedAndStaysInItsPrefix() throws Exception {
    List<String> names = IntStream.range(10, 21).mapToObj(i -> "v1/" + i / 4 + "/" + i).toList();
    try (ObjectStorage log = Storages.open(backend("log"));
        ObjectStorage neighbor = Storages.open(backend("log2"))) {
      names.reversed().forEach(name -> log.write(name, new byte[1]));
      log.write("v10", new byte[1]);
      neighbor.write("v1/other", new byte[1]);
      assertThat(log.list("v1/")).isEqualTo(names);
      assertThat(log.list("v1/4/1")).containsExactly("v1/4/16", "v1/4/17", "v1/4/18", "v1/4/19");
      assertThat(log.list("")).hasSize(names.size() + 1);
      assertThat(log.list("v2/")).isEmpty();
    }
  }

  @Test
  void namesAreTakenLiterally() {
    List<String> names =
        List.of(
            "a b",
            "a+b",
            "a%20b",
            "a%2Fb",
            "a/b",
            "100%",
            "q?x=1&y=2",
            "hash#tag",
            "<'\">",
            "{a}[b]*",
            "c:;,@$=~",
            "long/" + "n".repeat(200));
    names.forEach(name -> storage.write(name, name.getBytes(StandardCharsets.UTF_8)));
    assertThat(storage.list("")).isEqualTo(names.stream().sorted().toList());
    assertThat(storage.list("a+")).containsExactly("a+b");
    for (String name : names) {
      assertThat(storage.read(name)).asString(StandardCharsets.UTF_8).isEqualTo(name);
      storage.delete(name);
    }
    assertThat(storage.list("")).isEmpty();
  }

  @Test
  void aMissingObjectIsNotFound() {
    assertNotFound(() -> storage.read("none"));
    assertNotFound(() -> storage.read("none", 1));
    assertNotFound(() -> storage.read("none", 1, 1));
    assertNotFound(() -> storage.size("none"));
  }

  @Test
  void aMissingBucketIsNeitherEmptyNorCreated() throws Exception {
    StorageBackend missing = missingBackend();
    assertNotFound(() -> {
      try (ObjectStorage none = Storages.open(missing)) {
        none.write("meta", new byte[1]);
      }
    });
    assertNotFound(() -> {
      try (ObjectStorage none = Storages.open(missing)) {
        none.list("");
      }
    });
  }

  @Test
  void aMissingFileIsNotUploaded() {
    assertThatThrownBy(() -> storage.write("sst", directory.resolve("none")))
        .isInstanceOf(StorageException.class);
    assertThat(storage.exists("sst")).isFalse();
  }

  @Test
  void aCachedStorageOutlivesItsOtherUsersAndTheCache() throws Exception {
    StorageCache cache = new StorageCache();
    StorageBackend backend = backend("cached");
    try (ObjectStorage kept = cache.open(backend)) {
      try (ObjectStorage other = cache.open(backend)) {
        other.write("meta", new byte[] {7});
      }
      cache.clear();
      assertThat(kept.read("meta")).containsExactly(7);
    }
  }
}
