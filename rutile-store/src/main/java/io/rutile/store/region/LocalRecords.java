package io.rutile.store.region;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.raftserverpb.RegionLocalState;
import java.util.ArrayList;
import java.util.List;

/** The store's own records as messages. Stateless. */
public final class LocalRecords {
  private LocalRecords() {}

  /** The stored states of all regions, tombstones included, ordered by region id. */
  public static List<RegionLocalState> regionStates(EngineReader engine) {
    List<RegionLocalState> states = new ArrayList<>();
    try (EngineIterator it =
        engine.iterator(
            Cf.RAFT,
            LocalKeys.regionStatesStart(),
            LocalKeys.regionStatesEnd(),
            ReadOptions.DEFAULT)) {
      for (it.seekToFirst(); it.valid(); it.next()) {
        states.add(parseRegionState(LocalKeys.regionOf(it.key()), it.value()));
      }
    }
    return states;
  }

  private static RegionLocalState parseRegionState(long regionId, byte[] stored) {
    return parse(RegionLocalState.parser(), stored, "the state of region " + regionId);
  }

  /**
   * @param what the record and its region, for the message
   * @throws CorruptionException when the bytes are not such a message
   */
  public static <M> M parse(Parser<M> parser, byte[] bytes, String what) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException("KV:Raftstore:Corruption", what + " cannot be decoded", e);
    }
  }
}
