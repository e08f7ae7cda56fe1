package io.rutile.engine.crypt;

import static io.rutile.engine.crypt.FakeKms.key;
import static io.rutile.engine.crypt.MasterKeySettings.NONE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.ManualClock;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.error.ErrorCategory;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KmsMasterKeyTest {
  private static final Duration PERIOD = Duration.ofDays(7);

  @TempDir Path directory;
  @TempDir Path secrets;

  private final FakeKms kms = new FakeKms();
  private final ManualClock clock = new ManualClock(0);
  private final ManualTimers timers = new ManualTimers(0);
  private final Map<Long, Path> inUse = new HashMap<>();

  @Test
  void dataKeysRotateWhileTheKmsIsDown() {
    FileKeys keys = start(key("a"), NONE);
    kms.down = true;
    useCurrentKey(keys);
    clock.advanceMillis(PERIOD.toMillis());
    useCurrentKey(keys);
    kms.down = false;

    assertThat(inUse).hasSize(2);
    assertThat(start(key("a"), NONE)).isNotNull();
  }

  @Test
  void kmsOutageAtStartIsRetryableAndLeavesKeyFileUnchanged() throws IOException {
    useCurrentKey(start(key("a"), NONE));
    byte[] before = Files.readAllBytes(keyFile());
    kms.down = true;

    assertUnavailable(key("a"), NONE);
    assertUnavailable(key("a"), file());
    assertUnavailable(file(), key("a"));
    inUse.clear();
    assertUnavailable(key("b"), NONE);
    assertUnavailable(file(), key("a"));

    assertThat(keyFile()).hasBinaryContent(before);
  }

  @Test
  void aWrongKeyErrorIncludesTheKmsResponse() throws IOException {
    useCurrentKey(start(key("a"), NONE));

    assertThatThrownBy(() -> start(key("b"), key("c")))
        .hasMessageContainingAll("either master-key or", "incorrect key b", "incorrect key c")
        .matches(e -> !EngineException.isCorruption(e));
    MasterKeySettings file = file();
    assertThatThrownBy(() -> start(file, NONE)).hasMessageContaining("a KMS key of vendor AWS");
  }

  @Test
  void thePreviousKeyIsNotNeededAfterTheRotation() throws IOException {
    useCurrentKey(start(key("a"), NONE));
    start(file(), key("a"));
    kms.down = true;

    assertThat(start(file(), key("a"))).isNotNull();
    assertThat(Files.readAllBytes(keyFile())).asString().startsWith("rutile-keys 1\n");
  }

  @Test
  void doesNotRotateToKeyWithoutDecryptPermission() throws IOException {
    MasterKeySettings file = file();
    useCurrentKey(start(file, NONE));
    byte[] before = Files.readAllBytes(keyFile());
    kms.deniesDecryption = true;

    assertThatThrownBy(() -> start(key("a"), file)).hasMessageContaining("access denied");

    assertThat(keyFile()).hasBinaryContent(before);
  }

  @Test
  void unusedKeyFileIsMovedAsideOnlyIfMasterKeyWorks() {
    useCurrentKey(start(key("a"), NONE));
    inUse.clear();
    kms.deniesDecryption = true;
    assertThatThrownBy(() -> start(key("a"), NONE)).hasMessageContaining("access denied");
    assertThat(directory).isDirectoryNotContaining("glob:**.old");

    kms.deniesDecryption = false;
    start(key("b"), NONE);
    assertThat(directory).isDirectoryContaining("glob:**.old");
  }

  @Test
  void rejectsATruncatedKeyFile() throws IOException {
    useCurrentKey(start(key("a"), NONE));
    byte[] content = Files.readAllBytes(keyFile());
    for (int length = 0; length < content.length; length++) {
      Files.write(keyFile(), Arrays.copyOf(content, length));
      assertThatThrownBy(() -> start(key("a"), NONE))
          .as("%d bytes", length)
          .isInstanceOf(EngineException.class);
    }
  }

  @Test
  void aRunningStoreFollowsARotationOnceTheNewVersionWorks() throws Exception {
    FileKeys keys = start(key("a"), NONE);
    useCurrentKey(keys);
    byte[] before = Files.readAllBytes(keyFile());
    try (AutoCloseable _ = keys.followKmsRotation(timers)) {
      advanceByRefreshPeriod();
      kms.version = "v2";
      kms.down = true;
      advanceByRefreshPeriod();
      kms.down = false;
      kms.deniesDecryption = true;
      advanceByRefreshPeriod();
      assertThat(keyFile()).hasBinaryContent(before);

      kms.deniesDecryption = false;
      kms.destroyedVersions.add("v1");
      assertThatThrownBy(() -> start(key("a"), NONE)).hasMessageContaining("version v1");
      advanceByRefreshPeriod();
      assertThat(start(key("a"), NONE)).isNotNull();
      rotateDataKey(keys);
    }

    assertThat(start(key("a"), NONE)).isNotNull();
  }

  @Test
  void aRewrapAtStartKeepsDataKeysThatAreAddedMeanwhile() throws Exception {
    useCurrentKey(start(key("a"), NONE));
    kms.version = "v2";
    FileKeys keys = start(key("a"), NONE);
    kms.onCall = () -> rotateDataKey(keys);
    try (AutoCloseable _ = keys.followKmsRotation(timers)) {
      timers.advanceNanos(0);
    }
    kms.onCall = () -> {};
    kms.destroyedVersions.add("v1");

    assertThat(inUse).hasSizeGreaterThan(1);
    assertThat(start(key("a"), NONE)).isNotNull();
  }

  @Test
  void rewrapAfterCloseDoesNotOverwriteNewerKeyFile() throws Exception {
    FileKeys stopped = start(key("a"), NONE);
    useCurrentKey(stopped);
    stopped.followKmsRotation(timers).close();
    rotateDataKey(start(key("a"), NONE));
    byte[] before = Files.readAllBytes(keyFile());
    kms.version = "v2";

    advanceByRefreshPeriod();

    assertThat(keyFile()).hasBinaryContent(before);
  }

  private void advanceByRefreshPeriod() {
    timers.advanceNanos(MasterKeySource.REFRESH_PERIOD.toNanos());
  }

  private void rotateDataKey(FileKeys keys) {
    clock.advanceMillis(PERIOD.toMillis());
    useCurrentKey(keys);
  }

  private void assertUnavailable(MasterKeySettings master, MasterKeySettings previous) {
    assertThatThrownBy(() -> start(master, previous))
        .isInstanceOfSatisfying(
            KmsException.class, e -> assertThat(e.category()).isEqualTo(ErrorCategory.RETRY_LATER));
  }

  /** Opens the data keys. Fails unless every data key used so far is available. */
  private FileKeys start(MasterKeySettings master, MasterKeySettings previous) {
    return new EncryptionSettings("aes256-ctr", PERIOD, master, previous)
        .openKeys(directory, inUse, kms, clock);
  }

  private void useCurrentKey(FileKeys keys) {
    inUse.put(EncryptionHeader.keyId(keys.newHeader()), directory.resolve("1.sst"));
  }

  private Path keyFile() {
    return FileKeys.fileIn(directory);
  }

  private MasterKeySettings file() throws IOException {
    return MasterKeySettings.file(
        Files.writeString(secrets.resolve("master"), "ab".repeat(32)).toString());
  }
}
