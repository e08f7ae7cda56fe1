package io.rutile.backup.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.backup.log.FakeStorage;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.BackupRange;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.StorageBackend;
import org.junit.jupiter.api.Test;

class BackupStorageTest {
  @Test
  void aBackupResumesAndFinishesUnderARetentionPolicy() {
    FakeStorage objects = new FakeStorage();
    objects.enableRetentionPolicy();
    BackupStorage storage =
        new BackupStorage(
            objects, StorageBackend.getDefaultInstance(), CipherInfo.getDefaultInstance());
    BackupMeta header = BackupMeta.newBuilder().setEndVersion(7).build();

    storage.begin(header);
    storage.saveCheckpoint(header.toBuilder().addRanges(BackupRange.getDefaultInstance()).build());
    assertThat(storage.checkpoint()).hasValue(header);
    storage.begin(header);
    storage.saveMeta(header);

    assertThat(storage.readMeta()).isEqualTo(header);
  }
}
