package io.rutile.pd.recovery;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.text.Texts;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.proto.raftserverpb.Remnant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The source from which unsafe recovery restores a lost key range.
 *
 * @param copy the best surviving copy of the data, which may cover a wider range; null if the range
 *     is recreated empty
 */
record RangeSource(KeyRange range, @Nullable Copy copy) {
  /**
   * A copy of a region's data on one store.
   *
   * @param remnant the region metadata and log position of the data that a stopped peer has left,
   *     or that a running peer would leave
   */
  record Copy(long storeId, Remnant remnant) {
    /**
     * Orders copies from oldest to newest. Every split or merge raises the epoch version, and
     * copies of a key with the same version share one Raft log.
     */
    static final Comparator<Copy> OLDEST_FIRST =
        Comparator.<Copy>comparingLong(
                copy -> copy.remnant.getRegion().getRegionEpoch().getVersion())
            .thenComparingLong(copy -> copy.remnant.getTerm())
            .thenComparingLong(copy -> copy.remnant.getIndex())
            .thenComparingLong(copy -> copy.remnant.getPartialIndex());

    KeyRange range() {
      return KeyRanges.of(remnant.getRegion());
    }
  }

  static List<Copy> remnants(Map<Long, StoreReport> reports) {
    List<Copy> copies = new ArrayList<>();
    reports.forEach((store, report) ->
        report
            .getRanges()
            .getRemnantsList()
            .forEach(remnant -> copies.add(new Copy(store, remnant))));
    return copies;
  }

  /**
   * Assigns each key in {@code gaps}, the ranges to restore, to its newest copy. The result is in
   * key order.
   */
  static List<RangeSource> choose(List<KeyRange> gaps, List<Copy> copies) {
    KeyRanges remaining = new KeyRanges(gaps);
    List<RangeSource> sources = new ArrayList<>();
    for (Copy copy : copies.stream().sorted(Copy.OLDEST_FIRST.reversed()).toList()) {
      for (KeyRange range : remaining.subtract(copy.range())) {
        sources.add(new RangeSource(range, copy));
      }
    }
    remaining.all().forEach(range -> sources.add(new RangeSource(range, null)));
    sources.sort(Comparator.comparing(source -> source.range().start(), Bytes.ORDER));
    return sources;
  }

  /** Builds the new region, with one voter. A range in the flashback state stays in that state. */
  Region region(long storeId, long version, LongSupplier ids) {
    return (copy == null ? Region.newBuilder() : copy.remnant().getRegion().toBuilder())
        .setId(ids.getAsLong())
        .setStartKey(ByteString.copyFrom(range.start()))
        .setEndKey(ByteString.copyFrom(range.end()))
        .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(version))
        .clearPeers()
        .addPeers(Peer.newBuilder().setId(ids.getAsLong()).setStoreId(storeId))
        .build();
  }

  String describe() {
    String keys = Texts.format("[%s, %s)", Bytes.hex(range.start()), Bytes.hex(range.end()));
    if (copy == null) {
      return keys + " has no copy and is recreated empty";
    }
    Region source = copy.remnant().getRegion();
    return Texts.format(
        "%s comes from region %d on store %d (version %d, log index %d)",
        keys,
        source.getId(),
        copy.storeId(),
        source.getRegionEpoch().getVersion(),
        copy.remnant().getIndex());
  }
}
