package io.rutile.cli.tikvctl;

import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.rpc.http.IndentedJson;
import io.rutile.store.repair.RegionRecords;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats region metadata as tikv-ctl's JSON, with keys in upper-case hex. */
final class RecordJson {

  private RecordJson() {}

  static String of(List<RegionRecords> regions) {
    Map<String, Object> infos = new LinkedHashMap<>();
    for (RegionRecords records : regions) {
      Map<String, Object> info = new LinkedHashMap<>();
      info.put("region_id", records.regionId());
      info.put("region_local_state", local(records.local()));
      info.put("raft_local_state", raft(records.raft()));
      info.put("raft_apply_state", apply(records.apply()));
      infos.put(Long.toString(records.regionId()), info);
    }
    return IndentedJson.WRITER.writeValueAsString(Map.of("region_infos", infos));
  }

  private static @Nullable Map<String, Object> local(@Nullable RegionLocalState state) {
    if (state == null) {
      return null;
    }
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("state", state.getState().name());
    json.put("region", region(state.getRegion()));
    if (state.hasMergeState()) {
      Map<String, Object> merge = new LinkedHashMap<>();
      merge.put("min_index", state.getMergeState().getMinIndex());
      merge.put("commit", state.getMergeState().getCommit());
      merge.put("target", region(state.getMergeState().getTarget()));
      json.put("merge_state", merge);
    }
    return json;
  }

  private static Map<String, Object> region(Region region) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", region.getId());
    json.put("start_key", hex(region.getStartKey().toByteArray()));
    json.put("end_key", hex(region.getEndKey().toByteArray()));
    Map<String, Object> epoch = new LinkedHashMap<>();
    epoch.put("conf_ver", region.getRegionEpoch().getConfVer());
    epoch.put("version", region.getRegionEpoch().getVersion());
    json.put("region_epoch", epoch);
    json.put("peers", region.getPeersList().stream().map(RecordJson::peer).toList());
    return json;
  }

  private static Map<String, Object> peer(Peer peer) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", peer.getId());
    json.put("store_id", peer.getStoreId());
    json.put("role", peer.getRole().name());
    return json;
  }

  private static @Nullable Map<String, Object> raft(@Nullable RaftLocalState state) {
    if (state == null) {
      return null;
    }
    HardState hard = state.getHardState();
    Map<String, Object> json = new LinkedHashMap<>();
    Map<String, Object> hardState = new LinkedHashMap<>();
    hardState.put("term", hard.getTerm());
    hardState.put("vote", hard.getVote());
    hardState.put("commit", hard.getCommit());
    json.put("hard_state", hardState);
    json.put("last_index", state.getLastIndex());
    return json;
  }

  private static @Nullable Map<String, Object> apply(@Nullable RaftApplyState state) {
    if (state == null) {
      return null;
    }
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("applied_index", state.getAppliedIndex());
    json.put("commit_index", state.getCommitIndex());
    json.put("commit_term", state.getCommitTerm());
    Map<String, Object> truncated = new LinkedHashMap<>();
    truncated.put("index", state.getTruncatedState().getIndex());
    truncated.put("term", state.getTruncatedState().getTerm());
    json.put("truncated_state", truncated);
    return json;
  }

  private static String hex(byte[] key) {
    return HexFormat.of().withUpperCase().formatHex(key);
  }
}
