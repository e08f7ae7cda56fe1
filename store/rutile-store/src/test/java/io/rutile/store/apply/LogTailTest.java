package io.rutile.store.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.CmdType;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftserverpb.Remnant;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.Remnants;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LogTailTest {
  private static final Region REGION =
      Region.newBuilder()
          .setId(7)
          .setEndKey(ByteString.copyFromUtf8("m"))
          .setRegionEpoch(RegionEpoch.newBuilder().setVersion(3).setConfVer(2))
          .build();

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final List<byte[]> entries = new ArrayList<>();

  @Test
  void appliesTheWritesThatTheRegionWouldHaveAccepted() {
    put("a", 3);
    admin(AdminCmdType.BatchSplit, 3, 1); // rejected for its conf_ver
    put("b", 3);
    admin(AdminCmdType.CommitMerge, 3, 2);
    put("c", 3);
    put("d", 4);
    put("z", 4);

    Remnant remnant = replay();

    assertThat(existingKeys("a", "b", "c", "d", "z")).containsExactly("a", "b", "d");
    assertThat(remnant).isEqualTo(Remnants.of(REGION, 6, 7));
  }

  @Test
  void flashbackPreparedInTheTailBlocksLaterWrites() {
    admin(AdminCmdType.PrepareFlashback, 3, 2);
    put("a", 3);

    assertThat(replay().getRegion().getIsInFlashback()).isTrue();
    assertThat(existingKeys("a")).isEmpty();
  }

  @Test
  void dataIsCompleteOnlyUpToASkippedIngest() {
    put("a", 3);
    RaftCmdRequest.Builder ingest = RaftCmdRequest.newBuilder();
    ingest.addRequestsBuilder().setCmdType(CmdType.IngestSST).getIngestSstBuilder().getSstBuilder();
    append(ingest, 3, 2);
    put("b", 3);

    assertThat(replay())
        .isEqualTo(Remnants.of(REGION, 6, 1).toBuilder().setPartialIndex(3).build());
    assertThat(existingKeys("a", "b")).hasSize(2);
  }

  private Remnant replay() {
    MemoryRaftLog log = new MemoryRaftLog();
    RaftLogBatch appends = log.newBatch();
    appends.append(REGION.getId(), 1, entries);
    log.write(appends, true);
    try (WriteBatch batch = engine.newWriteBatch()) {
      Remnant remnant = LogTail.replay(log, Remnants.of(REGION, 0, 0), batch);
      engine.write(batch, true);
      return remnant;
    }
  }

  private Stream<String> existingKeys(String... keys) {
    return Stream.of(keys)
        .filter(key -> engine.get(Cf.DEFAULT, DataKeys.of(key.getBytes(UTF_8))) != null);
  }

  private void put(String key, long version) {
    RaftCmdRequest.Builder command = RaftCmdRequest.newBuilder();
    command
        .addRequestsBuilder()
        .setCmdType(CmdType.Put)
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8(key));
    append(command, version, 2);
  }

  private void admin(AdminCmdType type, long version, long confVer) {
    RaftCmdRequest.Builder command = RaftCmdRequest.newBuilder();
    command.getAdminRequestBuilder().setCmdType(type);
    append(command, version, confVer);
  }

  private void append(RaftCmdRequest.Builder command, long version, long confVer) {
    command.getHeaderBuilder().getRegionEpochBuilder().setVersion(version).setConfVer(confVer);
    Entry.Builder entry = Entry.newBuilder().setTerm(6).setIndex(entries.size() + 1L);
    entries.add(entry.setData(command.build().toByteString()).build().toByteArray());
  }
}
