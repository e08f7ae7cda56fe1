package io.rutile.backup.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.backup.storage.StorageException;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.Metadata;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.keyspacepb.KeyspaceState;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reading and truncating what a store has logged. */
class LogArchiveTest {
  private final LogFixture store = new LogFixture();
  private final Map<String, byte[]> objects = store.storage.objects;

  @BeforeEach
  void logOneKey() {
    store.round();
    store.put("a");
    store.round();
  }

  private List<String> dataObjects() {
    return objects.keySet().stream().filter(name -> name.endsWith(".log")).toList();
  }

  private String firstMetadata() {
    return FlushReceipt.list(store.storage).firstKey();
  }

  private void assertUnrestorable(String message) {
    assertThatThrownBy(() -> store.archive().window(store.startTs, store.archive().checkpoint()))
        .isInstanceOf(LogBackupException.class)
        .hasMessageContaining(message);
  }

  @Test
  void missingMetadataIsDetected() {
    objects.remove(firstMetadata());
    assertUnrestorable(firstMetadata() + " is missing");
  }

  @Test
  void rawKeysThatTikvLoggedDoNotHideTheRestOfTheirFlush() {
    long commitTs = store.archive().checkpoint();
    long rawKeyAsTs = ~0x6b65792d30303031L; // "key-0001"
    DataFileInfo mixed =
        DataFileInfo.newBuilder().setPath("mixed").setMinTs(commitTs).setMaxTs(rawKeyAsTs).build();
    DataFileInfo raw = mixed.toBuilder().setPath("raw").setMinTs(rawKeyAsTs).build();
    objects.put("mixed", new byte[0]);
    objects.put(
        new FlushName(1, 9, 0, commitTs, rawKeyAsTs, 0).path(),
        Metadata.newBuilder().addFiles(mixed).addFiles(raw).build().toByteArray());

    LogTruncation.run(store.storage, commitTs - 1);

    assertThat(store.archive().window(commitTs - 1, commitTs).values())
        .extracting(LogArchive.LogFile::object)
        .containsExactly("mixed");
  }

  @Test
  void emptiedMetadataIsDetected() {
    objects.put(firstMetadata(), new byte[0]);
    assertUnrestorable("checksum mismatch");
  }

  @Test
  void shortOrMissingDataIsDetected() {
    String object = dataObjects().getFirst();
    objects.put(object, Arrays.copyOf(store.storage.read(object), 10));
    assertUnrestorable(object + " is corrupt");
    objects.remove(object);
    assertUnrestorable(object + " is missing");
  }

  @Test
  void logOfAnEarlierReleaseEndsAtItsCentralCheckpoint() {
    long checkpoint = store.archive().checkpoint();
    objects
        .keySet()
        .removeIf(name -> name.startsWith("rutile/") || name.contains("central_global_"));
    objects.put("v1/global_checkpoint/1.ts", new byte[] {0, 0, 0, 0, 0, 0, 0, 0x70});

    assertThat(store.archive().checkpoint()).isEqualTo(checkpoint);
    assertThat(store.restorable(store.startTs)).containsExactly("a");
  }

  @Test
  void largeFileIsVerifiedBeforeItsFirstEvent() {
    byte[] value = new byte[9 << 20];
    new Random(1).nextBytes(value);
    store.commit("large", store.prewrite("large", value, 0));
    store.round();
    store.round();
    assertThat(store.restorable(store.startTs)).containsExactly("a", "large");

    LogArchive log = store.archive();
    LogArchive.LogFile file = log.window(store.startTs, log.checkpoint()).values().getLast();
    store.storage.read(file.object())[5 << 20] ^= 1;
    List<LogEvent> events = new ArrayList<>();
    assertThatThrownBy(() -> log.read(file, CipherInfo.getDefaultInstance(), events::add))
        .isInstanceOf(CorruptionException.class);
    assertThat(events).isEmpty();
  }

  @Test
  void truncationKeepsValuesPrewrittenBeforeItsPoint() {
    String obsolete = dataObjects().getFirst();
    long start = store.prewrite("b", new byte[300], 0);
    store.flush();
    long until = store.timestamp();
    store.commit("b", start);
    store.round();

    assertThat(LogTruncation.run(store.storage, until))
        .isEqualTo(new LogTruncation.Result(until, 1));
    assertThat(objects).doesNotContainKey(obsolete);
    assertThat(store.storage.read("v1_stream_trancate_safepoint.txt"))
        .asString()
        .isEqualTo(Long.toString(until));
    assertThat(store.restorable(until)).containsExactly("b");
  }

  @Test
  void truncationKeepsValuesOfAnOpenPipelinedTransaction() {
    long start = store.prewrite("b", new byte[300], 1);
    store.round();
    store.advanceClock(Duration.ofHours(1));
    long until = store.round();
    LogTruncation.run(store.storage, until);

    store.commit("b", start);
    store.round();
    assertThat(store.restorable(until)).containsExactly("b");
  }

  @Test
  void truncationIsResumableAtEveryStep() {
    long until = store.round();
    store.put("b");
    store.round();
    Map<String, byte[]> original = Map.copyOf(objects);
    LogTruncation.run(store.storage, until);
    List<String> truncated = List.copyOf(objects.keySet());

    for (int steps = 0; steps < original.size() + 2 - truncated.size(); steps++) {
      objects.clear();
      objects.putAll(original);
      int[] stepsLeft = {steps};
      store.storage.beforeChange =
          name -> {
            if (stepsLeft[0]-- == 0) {
              throw StorageException.invalidRequest("connection reset");
            }
          };
      assertThatThrownBy(() -> LogTruncation.run(store.storage, until))
          .hasMessage("connection reset");
      assertThat(store.archive().truncatedTs()).isEqualTo(steps == 0 ? 0 : until);
      assertThat(store.restorable(until)).containsExactly("b");

      LogTruncation.run(store.storage, until);
      assertThat(objects.keySet()).containsExactlyElementsOf(truncated);
    }
  }

  @Test
  void truncationPointNeitherPassesTheCheckpointNorGoesBack() {
    long checkpoint = store.archive().checkpoint();
    assertThatThrownBy(() -> LogTruncation.run(store.storage, checkpoint + 1))
        .hasMessageContaining("complete only up to");
    assertThat(store.archive().truncatedTs()).isZero();

    LogTruncation.run(store.storage, checkpoint);
    LogTruncation.run(store.storage, store.startTs);
    assertThat(store.archive().truncatedTs()).isEqualTo(checkpoint);
  }

  @Test
  void keyspacesAreRestoredAsTheyWereAtTheRestorePoint() {
    KeyspaceMeta shop = KeyspaceMeta.newBuilder().setId(1).setName("shop").build();
    KeyspaceMeta billing = KeyspaceMeta.newBuilder().setId(2).setName("billing").build();
    KeyspaceMeta disabled = shop.toBuilder().setState(KeyspaceState.DISABLED).build();
    LogFixture v2 = new LogFixture(APIVersion.V2);
    v2.keyspaces = List.of(shop);
    v2.round();
    long backupTs = v2.round();
    v2.keyspaces = List.of(shop, billing);
    long created = v2.round();
    v2.keyspaces = List.of(disabled, billing);
    v2.round();
    long end = v2.round();

    assertThat(v2.storage.list(LogLayout.KEYSPACES)).hasSize(3);
    assertThat(v2.archive().keyspaces(List.of(shop), backupTs, created))
        .containsExactly(shop, billing);
    assertThat(v2.archive().keyspaces(List.of(shop), backupTs, end))
        .containsExactly(disabled, billing);

    LogTruncation.run(v2.storage, end);
    assertThat(v2.archive().keyspaces(List.of(), end, end)).containsExactly(disabled, billing);
    List<String> files = v2.storage.list(LogLayout.KEYSPACES);
    assertThat(files).hasSize(1);
    v2.storage.read(files.getFirst())[36] ^= 1;
    assertThatThrownBy(() -> v2.archive().keyspaces(List.of(), end, end))
        .hasMessageContaining("is corrupt");
  }
}
