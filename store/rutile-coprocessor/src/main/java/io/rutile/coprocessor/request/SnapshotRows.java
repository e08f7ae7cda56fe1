package io.rutile.coprocessor.request;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.command.ReadEnv;
import io.rutile.txn.mvcc.BlockScanner;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.scan.RowBlocks;
import io.rutile.txn.storage.ExtraRegions;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rows visible to a request: those of its region, and those of other regions that an index
 * lookup reads. {@link #close} closes the scanners and the other regions' snapshots.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class SnapshotRows implements RowStore, AutoCloseable {
  /** In API V2, keys start with a mode byte and a keyspace ID. */
  private static final int KEYSPACE_BYTES = 4;

  private final ReadEnv env;
  private final Context context;
  private final ReadSpec spec;
  private final ExtraRegions extraRegions;
  private final List<BlockScanner> scanners = new ArrayList<>();
  private final List<RegionLocation> locations = new ArrayList<>();

  /**
   * The last range that could not be read locally. Keys are looked up in order, so remembering one
   * range avoids nearly all repeated attempts.
   */
  private @Nullable KeyRange unreadableRange;

  SnapshotRows(ReadEnv env, Context context, ReadSpec spec, ExtraRegions extraRegions) {
    this.env = env;
    this.context = context;
    this.spec = spec;
    this.extraRegions = extraRegions;
  }

  @Override
  public BlockScanner open(boolean backward, boolean keyOnly, boolean commitTs) {
    return open(env.snapshot(), backward, keyOnly, commitTs);
  }

  private BlockScanner open(
      RegionSnapshot snapshot, boolean backward, boolean keyOnly, boolean commitTs) {
    ReadSpec scanSpec = commitTs ? ReadSpec.of(spec.readTs(), context, true) : spec;
    BlockScanner scanner = new RowBlocks(snapshot, scanSpec, backward, keyOnly, env.statistics());
    scanners.add(scanner);
    return scanner;
  }

  @Override
  public int keyPrefix() {
    return context.getApiVersion() == APIVersion.V2 ? KEYSPACE_BYTES : 0;
  }

  @Override
  public @Nullable Location locate(byte[] key, KeyRange table) {
    for (RegionLocation location : locations) {
      if (location.contains(key)) {
        return location;
      }
    }
    byte[] encodedKey = KeyCodec.encode(key);
    if (unreadableRange != null
        && Bytes.inRange(encodedKey, unreadableRange.start(), unreadableRange.end())) {
      return null;
    }
    KeyRange keys = new KeyRange(KeyCodec.encode(table.start()), KeyCodec.encode(table.end()));
    ExtraRegions.OpenResult result = extraRegions.open(context, spec, encodedKey, keys);
    RegionSnapshot snapshot = result.snapshot();
    if (snapshot == null) {
      unreadableRange = result.keys();
      return null;
    }
    RegionLocation location = new RegionLocation(snapshot);
    locations.add(location);
    return location;
  }

  /** Another region, opened for an index lookup. */
  private final class RegionLocation implements Location {
    private final RegionSnapshot snapshot;

    RegionLocation(RegionSnapshot snapshot) {
      this.snapshot = snapshot;
    }

    @Override
    public boolean contains(byte[] key) {
      return Bytes.inRange(KeyCodec.encode(key), snapshot.startKey(), snapshot.endKey());
    }

    @Override
    public BlockScanner open(boolean keyOnly, boolean commitTs) {
      return SnapshotRows.this.open(env.withCheckpoints(snapshot), false, keyOnly, commitTs);
    }
  }

  @Override
  public void close() {
    scanners.forEach(BlockScanner::close);
    locations.forEach(location -> location.snapshot.close());
  }
}
