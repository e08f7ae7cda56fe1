package io.rutile.pd.replication;

import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Where two data centres stand to each other. Immutable. Stored as PD writes it, since operators
 * read that in the file {@code DR_STATE}.
 *
 * @param stateId a new one with each change, given out by PD's allocator; 0 for none yet
 * @param availableStores the stores that go on alone, in states other than sync
 * @param sinceMillis when the state began, wall clock; only kept of async and sync_recover
 */
public record DrState(
    DRAutoSyncState state, long stateId, List<Long> availableStores, long sinceMillis) {
  static final DrState NONE = new DrState(DRAutoSyncState.SYNC, 0, List.of(), 0);

  public DrState {
    availableStores = List.copyOf(availableStores);
  }

  /** PD's word for it, for example {@code sync_recover}. */
  public String word() {
    return state.name().toLowerCase(Locale.ROOT);
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("state", word());
    json.put("state_id", stateId);
    String begin = beginItem(state);
    if (!begin.isEmpty()) {
      json.put(begin, Instant.ofEpochMilli(sinceMillis).toString());
    }
    if (!availableStores.isEmpty()) {
      json.put("available_stores", availableStores);
    }
    return json;
  }

  /** PD's item with the begin of the state; empty for states without one. */
  private static String beginItem(DRAutoSyncState state) {
    return switch (state) {
      case ASYNC -> "async_start";
      case SYNC_RECOVER -> "recover_start";
      case SYNC, ASYNC_WAIT, UNRECOGNIZED -> "";
    };
  }

  /**
   * @throws IllegalArgumentException when it is no such state
   * @throws DateTimeException when its begin is no time
   */
  static DrState fromJson(Map<String, ?> json) {
    List<Long> stores =
        json.get("available_stores") instanceof List<?> ids
            ? ids.stream().map(id -> Long.parseLong(String.valueOf(id))).toList()
            : List.of();
    DRAutoSyncState state =
        DRAutoSyncState.valueOf(String.valueOf(json.get("state")).toUpperCase(Locale.ROOT));
    String begin = beginItem(state);
    return new DrState(
        state,
        Long.parseLong(String.valueOf(json.get("state_id"))),
        stores,
        begin.isEmpty() ? 0 : Instant.parse(String.valueOf(json.get(begin))).toEpochMilli());
  }
}
