package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.engine.api.Cf;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftcmdpb.IngestSSTRequest;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.region.RegionImage;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a region can ingest an SST. The result depends only on the command and the region,
 * so it is the same on every replica.
 */
final class IngestCheck {
  private static final int UUID_BYTES = 16;

  private IngestCheck() {}

  static SSTMeta read(ByteString request) {
    try {
      return IngestSSTRequest.parseFrom(request).getSst();
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          ErrorCodes.RAFTSTORE_PROTOBUF, "failed to decode committed Raft entry", e);
    }
  }

  /**
   * Whether the SST has the region's epoch. Checks conf_ver too, since a peer that was added after
   * the upload lacks the file.
   */
  static boolean matchesEpoch(SSTMeta file, RegionImage image) {
    RegionEpoch epoch = file.getRegionEpoch();
    return epoch.getVersion() == image.version() && epoch.getConfVer() == image.confVer();
  }

  /** Returns an error if the region cannot ingest the file, or null. Does not check the epoch. */
  static @Nullable RegionErrorException validate(SSTMeta file, RegionImage image) {
    if (file.getUuid().size() != UUID_BYTES) {
      return invalid("invalid SST UUID length: " + file.getUuid().size() + " bytes");
    }
    Cf cf = Cf.ofWireName(file.getCfName()).orElse(Cf.RAFT);
    if (cf != Cf.DEFAULT && cf != Cf.WRITE) {
      return invalid("cannot ingest an SST into column family " + file.getCfName());
    }
    if (file.getRegionId() != image.id()) {
      return RegionErrors.regionNotFound(file.getRegionId());
    }
    Range range = file.getRange();
    byte[] start = range.getStart().toByteArray();
    byte[] end = range.getEnd().toByteArray();
    if (!image.contains(start)) {
      return RegionErrors.keyNotInRegion(start, image.id(), image.start(), image.end());
    }
    boolean endInside = file.getEndKeyExclusive() ? image.containsEnd(end) : image.contains(end);
    return endInside
        ? null
        : RegionErrors.keyNotInRegion(end, image.id(), image.start(), image.end());
  }

  private static RegionErrorException invalid(String text) {
    return RegionErrors.message(ErrorCodes.RAFTSTORE_UNKNOWN, ErrorCategory.CALLER, text);
  }
}
