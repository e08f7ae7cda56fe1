package io.rutile.backup.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Storages;
import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.backup.DataFileGroup;
import io.rutile.proto.backup.Local;
import io.rutile.proto.backup.Metadata;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.metapb.Region;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A store that dies or loses its storage between two objects of a flush. */
class LogFlushTest {
  private static final String DESCRIPTIONS = "v1/backupmeta";

  @TempDir Path directory;

  private final RegionLog region = new RegionLog(Region.newBuilder().setId(1).build(), 5);

  private void change(String key, long commitTs) {
    byte[] versioned = KeyCodec.encode(key.getBytes(StandardCharsets.UTF_8), commitTs);
    byte[] record = new Write(WriteType.PUT, commitTs - 1, new byte[] {1}).encode();
    long unused = region.add(List.of(new LogChange(Cf.WRITE, versioned, record)));
  }

  private void flush(ObjectStorage storage, long flushTs) {
    RegionLog.Taken taken = region.take();
    try {
      new LogFlush(storage, 1, flushTs, LogCipher.NONE).write(List.of(taken), taken.reached());
    } catch (RuntimeException e) {
      region.giveBack(taken.changes());
      throw e;
    }
  }

  @Test
  void nothingIsDescribedThatIsNotThere() throws Exception {
    region.begin();
    region.onScanned();
    StorageBackend backend =
        StorageBackend.newBuilder()
            .setLocal(Local.newBuilder().setPath(directory.toString()))
            .build();
    Path inTheWay = directory.resolve(DESCRIPTIONS);
    Files.createDirectories(inTheWay.getParent());
    Files.writeString(inTheWay, "a file where the folder has to be");
    try (ObjectStorage storage = Storages.open(backend)) {
      change("a", 10);
      region.onResolved(12);
      assertThatThrownBy(() -> flush(storage, 20)).isNotNull();
      assertThat(storage.list("v1/1")).as("data of which nobody knows").isNotEmpty();
      assertThat(storage.list("v1/global_checkpoint")).isEmpty();
      Files.delete(inTheWay);
      change("b", 14);
      for (String raw : List.of("r", "a raw key that is no encoded one")) {
        byte[] key = raw.getBytes(StandardCharsets.UTF_8);
        long unused = region.add(List.of(new LogChange(Cf.DEFAULT, key, key)));
      }
      region.onResolved(15);
      flush(storage, 30);
      assertThat(storage.list("v1/global_checkpoint")).hasSize(1);
      List<String> descriptions = storage.list(DESCRIPTIONS);
      assertThat(descriptions).hasSize(1);
      Metadata described = Metadata.parseFrom(storage.read(descriptions.getFirst()));
      assertThat(described.getResolvedTs()).isEqualTo(15);
      assertThat(described.getFileGroupsList()).hasSize(1);
      DataFileGroup group = described.getFileGroups(0);
      assertThat(storage.exists(group.getPath())).isTrue();
      assertThat(group.getDataFilesInfo(0).getNumberOfEntries()).isEqualTo(2);
    }
  }
}
