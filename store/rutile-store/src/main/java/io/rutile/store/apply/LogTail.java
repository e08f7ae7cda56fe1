package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.proto.raftserverpb.Remnant;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.Epochs;
import io.rutile.store.region.LocalRecords;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the unapplied entries at the end of a stopped peer's log to its data, for unsafe
 * recovery. The lost majority may have acknowledged any of these writes.
 *
 * <p>Splits, merges and conf changes are not executed, since they may never have committed. Their
 * only effect is that later entries with an older epoch are skipped, as they would have been
 * rejected. So the data keeps the key range and epoch version that the peer had applied. Writes
 * outside that range, and ingested SSTs, are skipped.
 *
 * <p>Owned by: the thread that destroys the peer.
 */
public final class LogTail implements EntryReader.Visitor {
  private static final Logger LOG = LoggerFactory.getLogger(LogTail.class);

  private final WriteBatch batch;
  private final EntryReader reader = new EntryReader();
  private final Region.Builder region;
  private final KeyRange range;
  private long minVersion;
  private long minConfVer;

  private LogTail(Region region, WriteBatch batch) {
    this.batch = batch;
    this.region = region.toBuilder();
    this.range = new KeyRange(region.getStartKey().toByteArray(), region.getEndKey().toByteArray());
    this.minVersion = region.getRegionEpoch().getVersion();
    this.minConfVer = region.getRegionEpoch().getConfVer();
  }

  /**
   * Adds the unapplied writes to the batch.
   *
   * @param applied the record of the data that the peer leaves behind, as of its applied index
   * @return that record, updated to cover the added writes
   */
  public static Remnant replay(RaftLog log, Remnant applied, WriteBatch batch) {
    long regionId = applied.getRegion().getId();
    LogTail tail = new LogTail(applied.getRegion(), batch);
    Remnant.Builder result = applied.toBuilder();
    boolean complete = true;
    long index = applied.getIndex();
    for (byte[] stored = log.entry(regionId, index + 1);
        stored != null;
        stored = log.entry(regionId, index + 1)) {
      index++;
      Entry entry =
          LocalRecords.parse(Entry.parser(), stored, "entry " + index + " of region " + regionId);
      batch.setSavePoint();
      try {
        tail.apply(entry);
        batch.popSavePoint();
        if (complete) {
          result.setTerm(entry.getTerm()).setIndex(index);
        } else {
          result.setPartialIndex(index);
        }
      } catch (UnknownEntryException e) {
        batch.rollbackToSavePoint();
        complete = false;
        LOG.atWarn()
            .addKeyValue("region_id", regionId)
            .addKeyValue("index", index)
            .addKeyValue("reason", e.getMessage())
            .log("unsafe recovery: skipping Raft entry");
      }
    }
    return result.setRegion(tail.region).build();
  }

  private void apply(Entry entry) {
    reader.reset(
        entry.getEntryType() == EntryType.EntryNormal
            ? entry.getData()
            : PeerChanges.confChangeOf(entry).getContext());
    AdminRequest admin = reader.admin();
    if (admin != null) {
      trackAdminCommand(admin, reader.header());
    } else if (reader.version() >= minVersion
        && !FlashbackRules.rejectsWrite(region.getIsInFlashback(), reader.flags())) {
      reader.visit(this);
    }
  }

  private void trackAdminCommand(AdminRequest admin, RaftRequestHeader header) {
    RegionEpoch requested = header.getRegionEpoch();
    AdminCmdType type = admin.getCmdType();
    Epochs.Rule rule = Epochs.ruleOf(type);
    if ((rule.checksVersion() && requested.getVersion() < minVersion)
        || (rule.checksConfVer() && requested.getConfVer() < minConfVer)
        || FlashbackRules.rejectsAdmin(region.getIsInFlashback(), type, header)) {
      return;
    }
    if (rule.changesVersion()) {
      minVersion = requested.getVersion() + 1;
    }
    if (rule.changesConfVer()) {
      minConfVer = requested.getConfVer() + 1;
    }
    if (FlashbackRules.changesState(type)) {
      region
          .setIsInFlashback(type == AdminCmdType.PrepareFlashback)
          .setFlashbackStartTs(admin.getPrepareFlashback().getStartTs());
    }
  }

  private boolean isInRange(byte[] dataKey) {
    return Bytes.inRange(DataKeys.origin(dataKey), range.start(), range.end());
  }

  @Override
  public void put(Cf cf, byte[] dataKey, byte[] value) {
    if (isInRange(dataKey)) {
      batch.put(cf, dataKey, value);
    }
  }

  @Override
  public void delete(Cf cf, byte[] dataKey) {
    if (isInRange(dataKey)) {
      batch.delete(cf, dataKey);
    }
  }

  @Override
  public void deleteRange(Cf cf, byte[] start, byte[] end, boolean notifyOnly) {
    KeyRange owned = range.intersection(new KeyRange(start, end));
    if (!notifyOnly && !owned.isEmpty()) {
      batch.deleteRange(cf, DataKeys.of(owned.start()), DataKeys.endOf(owned.end()));
    }
  }

  @Override
  public void ingest(ByteString request) {
    throw new UnknownEntryException("an SST cannot be ingested during recovery");
  }
}
