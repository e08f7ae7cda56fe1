package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.loop.PeerLoader;
import io.rutile.store.peer.api.PeerStart;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.RegionDirectory;
import java.util.List;

/**
 * Fuzzes a region's local state, apply state and Raft state at startup. They must load into a
 * matching peer or be rejected as corrupt.
 */
final class RegionStateTarget implements FuzzTarget {
  private static final long REGION = 2;
  private static final long STORE = 1;

  @Override
  public String name() {
    return "region-state";
  }

  @Override
  public List<byte[]> seeds() {
    RegionLocalState unbounded =
        InitialStates.regionState(InitialStates.firstRegion(REGION, 3, STORE));
    RegionLocalState bounded =
        unbounded.toBuilder()
            .setRegion(
                unbounded.getRegion().toBuilder()
                    .setStartKey(ByteString.copyFromUtf8("a"))
                    .setEndKey(ByteString.copyFromUtf8("b")))
            .build();
    RegionLocalState tombstone = unbounded.toBuilder().setState(PeerState.Tombstone).build();
    byte[] applied = InitialStates.applyState().toByteArray();
    byte[] raft = InitialStates.raftState(RaftLocalState.getDefaultInstance()).toByteArray();
    return List.of(
        CompositeInput.join(unbounded.toByteArray(), applied, raft),
        CompositeInput.join(bounded.toByteArray(), applied, new byte[0]),
        CompositeInput.join(tombstone.toByteArray(), applied, raft));
  }

  @Override
  public void check(byte[] input) {
    byte[][] parts = CompositeInput.split(input, 3);
    try (MemoryKvEngine engine = new MemoryKvEngine();
        MemoryRaftLog log = new MemoryRaftLog()) {
      write(engine, log, parts);
      RegionDirectory directory = new RegionDirectory();
      PeerLoader loader = new PeerLoader(STORE, engine, log, directory);
      for (RegionLocalState state : loader.readLive()) {
        checkStart(loader.loadExisting(state, 0), state, directory);
      }
    } catch (CorruptionException corruption) {
      assertThat(corruption.getMessage()).contains("region");
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("the loaded region state does not round-trip", e);
    }
  }

  private static void write(MemoryKvEngine engine, MemoryRaftLog log, byte[][] parts) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.RAFT, LocalKeys.regionState(REGION), parts[0]);
      batch.put(Cf.RAFT, LocalKeys.applyState(REGION), parts[1]);
      engine.write(batch, false);
    }
    RaftLogBatch batch = log.newBatch();
    batch.putState(REGION, parts[2]);
    log.write(batch, false);
  }

  private static void checkStart(PeerStart start, RegionLocalState state, RegionDirectory directory)
      throws InvalidProtocolBufferException {
    assertThat(RegionLocalState.parseFrom(state.toByteArray())).isEqualTo(state);
    assertThat(start.image().region()).isEqualTo(state.getRegion());
    assertThat(start.image().self().getStoreId()).isEqualTo(STORE);
    assertThat(start.raftState().hasHardState()).isTrue();
    assertThat(directory.handle(state.getRegion().getId())).isSameAs(start.handle());
    directory.images().forEach(image -> assertThat(image.peerOnStore(STORE)).isNotNull());
  }
}
